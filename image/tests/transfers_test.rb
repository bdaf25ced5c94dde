# frozen_string_literal: true

require_relative 'helper'
require_relative '../drivers/guard_transfers'

# Answers with the command that has passed the guard.
class TransferManagerDriver
  def initialize(config) = @config = config
  def do_transfer_action(_id, words, _input = nil) = words
  def log(*) = nil
end

# What the transfer driver gets.
class TransfersTest < PodTest
  def test_a_context_file_loses_the_quotes_of_its_name
    assert_equal ['script:größe(1).sh'], context("#{write('script')}:'größe(1).sh'")
    assert_equal ['http://localhost:80/a'], context('http://localhost:80/a')
  end

  def test_the_files_of_a_config_map_arrive_with_their_content
    File.symlink(File.dirname(write('map/..2027/init.sh')), "#{@pod}/map/..data")
    File.symlink('..data/init.sh', "#{@pod}/map/init.sh")
    { 'init.sh' => 'init.sh', '*' => 'init.sh', "init.sh:'other'" => 'other' }.each do |file, name|
      assert_equal ["map/..data/init.sh:#{name}"], context("#{@pod}/map/#{file}")
    end
  end

  def test_a_pattern_adds_neither_a_secret_nor_a_malformed_name
    write('files/a?')
    File.symlink('../secrets/key', "#{@pod}/files/b")
    %w[files/a* files/b*].each { |pattern| assert_equal [pattern], context("#{@pod}/#{pattern}") }
  end

  def test_a_failed_read_is_repeated
    @outages = 2
    assert_equal %w[CLONE local a b], transfer('CLONE local a b')
    @outages = 100
    assert_match(/\AFAILURE onepod cannot check .*: oned is gone/, transfer('CLONE local a b').join(' '))
  end

  def test_malformed_disks_are_refused
    { '<FS>two words</FS>' => 'DISK/FS must be', '<FS>a</FS><FS>b</FS>' => 'must have a single value',
      '<TYPE>fs</TYPE><SAVE>YES</SAVE><SOURCE>a</SOURCE>' => 'SAVE needs' }.each do |disk, refusal|
      assert_includes transfer('CLONE local a b', disk).last, refusal
      assert_equal %w[SUCCESS -], transfer('DELETE local host:/0/7/disk.0', disk)
      assert_equal 'DELETE', transfer('DELETE local host:/0/7/disk.1', disk).first
    end
  end

  def test_a_tenant_copies_no_secret
    assert_includes transfer("CLONE local front-end:#{@pod}/secrets/key b").last, 'keeps secrets'
  end

  def test_a_copy_changes_only_the_guests_on_its_own_hosts
    @config['HOSTNAME'] = 'front-end'
    refused = ['LN local a b', 'CLONE ceph a b', 'MKIMAGE shared 1 b', 'MV local front-end:/a b',
               'MVDS ssh front-end:/a b']
    OnepodSharedStorage.stub(:expect_own, -> { raise OnepodRefusal, 'foreign' }) do
      refused.each { |command| assert_equal %w[FAILURE foreign], transfer(command) }
      assert_equal %w[SUCCESS -], transfer('DELETE ceph front-end:/a')
      ['CLONE local a b', 'MV shared host:/a b', 'DELETE shared host:/a'].each do |command|
        assert_equal command.split, transfer(command)
      end
    end
  end

  private

  def transfer(command, disk = '')
    add('vm', 7, "<UID>2</UID><TEMPLATE><DISK><DISK_ID>0</DISK_ID>#{disk}</DISK></TEMPLATE>")
    TransferManagerDriver.new(@config).do_transfer_action(7, command.split)
  end

  def context(file)
    transfer("CONTEXT local #{file} host:/0/7/disk.1 7 0")[2...-3].map { |source| source.delete_prefix("#{@pod}/") }
  end
end
