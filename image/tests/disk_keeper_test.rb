# frozen_string_literal: true

require_relative 'hosts'
require_relative '../drivers/disk_keeper'

# Moves and saves disks.
class DiskKeeperTest < HostsTest
  def setup
    super
    %i[REMOTES VENDORS_REMOTES].each do |name|
      write("#{name}/tm/local/mv", 'of the vendor')
      replace(OnepodDiskKeeper, name, "#{@pod}/#{name}")
    end
    replace(OnepodRoom, :MEASURE, "cat #{write('room', '1000000000')}")
    add_machine
  end

  def test_a_folder_arrives_whole_and_leaves_nothing
    write("a/#{id}/disk.0.snap/0", 'data')
    File.symlink('disk.0.snap/0', "#{@pod}/a/#{id}/disk.0")
    write('a/.monitor', "local\n")
    2.times { assert_equal 'SUCCESS', move('a', 'b').first }
    assert_equal ['data', ['.monitor'], ['.monitor', id]], [disk('b'), entries('a'), entries('b')]
    assert_equal %w[disk.0 disk.0.snap], entries("b/#{id}")
  end

  def test_the_copy_of_an_ended_attempt_is_replaced
    { "a/#{id}" => 'whole', "b/#{id}" => 'par', "b/.arriving-#{id}/#{id}" => 'p' }.each do |folder, data|
      write("#{folder}/disk.0", data)
    end
    assert_equal ['SUCCESS', 'whole', [id]], [move('a', 'b').first, disk('b'), entries('b')]
  end

  def test_a_failed_copy_changes_neither_folder
    write("a/#{id}/disk.0", 'new')
    write("b/#{id}/disk.0", 'old')
    program('tar', '/usr/bin/tar "$@" && [[ $* != *-cf* ]]')
    assert_equal ['FAILURE', 'new', 'old', [id]], [move('a', 'b').first, disk('a'), disk('b'), entries('b')]
  end

  def test_no_disk_is_replaced_by_nothing
    write("a/#{id}/deployment.0")
    write("b/#{id}/disk.0", 'only')
    assert_includes move('a', 'b').last, 'disk.0 exists already'
    assert_equal 'only', disk('b')
  end

  def test_two_names_of_one_folder_keep_it
    write("a/#{id}/disk.0", 'shared')
    File.symlink('a', "#{@pod}/b")
    assert_equal ['SUCCESS', 'shared', ['disk.0']], [move('a', 'b').first, disk('a'), entries("a/#{id}")]
    File.symlink('a', "#{@pod}/front-end")
    write('room', '0')
    assert_equal 'SUCCESS', move('a', 'front-end').first
  end

  def test_a_missing_source_fails_unless_there_is_no_disk
    assert_includes move('front-end', 'b').last, 'does not exist'
    write("front-end/#{id}/vm.xml", '<VM><STIME>1</STIME></VM>')
    assert_includes move('front-end', 'b').last, 'does not exist'
    add_machine(disks: '')
    assert_equal 'SUCCESS', move('front-end', 'b').first
  end

  def test_a_dead_host_is_no_missing_source
    write('a.dead')
    write("b/#{id}/disk.0", 'old')
    assert_includes move('a', 'b').last, 'a is dead'
    add_machine(state: 60)
    assert_equal 'SUCCESS', move('a', 'b').first
  end

  def test_a_transfer_that_does_not_fit_does_not_begin
    write("a/#{id}/disk.0", 'x' * (2 << 20))
    write('room', (1 << 20).to_s)
    assert_includes move('a', 'front-end').last, 'has room for 1 of the'
    refute_path_exists "#{@pod}/front-end"
  end

  def test_a_disk_that_does_not_fit_is_not_saved
    write('room', '1')
    result = keeper("MVDS local a:#{write('a/disk.0', 'data')} #{@pod}/image").run { flunk }
    assert_includes result.last, 'has room for 0 of the 1 MiB. The disk is unchanged.'
  end

  def test_an_operators_own_script_runs
    write('REMOTES/tm/local/mv', 'own')
    assert_equal(:own, keeper("MV local a:/a/#{id} b:/b/#{id}").run { :own })
  end

  private

  # The script's lock has the id in its name.
  def id
    Process.pid.to_s
  end

  def disk(host)
    File.read("#{@pod}/#{host}/#{id}/disk.0")
  end

  def entries(folder)
    Dir.children("#{@pod}/#{folder}").sort
  end

  def keeper(command)
    OnepodDiskKeeper.new(id, command.split, 'HOSTNAME' => 'front-end')
  end

  def move(from, to)
    keeper("MV local #{from}:#{@pod}/#{from}/#{id} #{to}:#{@pod}/#{to}/#{id} #{id} 0").run { flunk }
  end

  def add_machine(state: 30, disks: '<DISK/>')
    add('vm', Integer(id), "<LCM_STATE>#{state}</LCM_STATE><STIME>2</STIME><TEMPLATE>#{disks}</TEMPLATE>")
  end
end
