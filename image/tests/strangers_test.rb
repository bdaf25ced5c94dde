# frozen_string_literal: true

require_relative 'hosts'
require_relative '../drivers/strangers'
require_relative '../drivers/when_defined'
require_relative '../scheduler/avoid_strangers'

# VM 7 was created at the time 2, and another cloud's guest 7 at the time 1.
class StrangersTest < HostsTest
  BOOTED = '<HISTORY><HOSTNAME>a</HOSTNAME><RSTIME>3</RSTIME></HISTORY>'
  DEPLOYING = '<HISTORY><HOSTNAME>b</HOSTNAME><RSTIME>0</RSTIME></HISTORY>'
  VOLATILE = '<DISK><DISK_ID>1</DISK_ID><TM_MAD>ceph</TM_MAD><POOL_NAME>p</POOL_NAME><CEPH_USER>u</CEPH_USER></DISK>'
  COMMANDS = ['CLONE local front-end:/1/image b:POD/0/7/disk.0 7 1', 'MKSWAP local 1 b:POD/0/7/disk.1 7 0',
              'MV local a:/0/7 b:POD//0/7 7 0', 'PREMIGRATE local a b POD/0/7 7 0', 'FAILMIGRATE ssh a b POD/0/7 7 0',
              'DELETE local b:POD/0/7/disk.0 7 1', 'DELETE local b:POD/0/7 7 0'].freeze

  def setup
    super
    replace(OnepodStrangers, :MET, "#{@pod}/met")
  end

  def test_no_command_reaches_a_strangers_folder
    { '<VM><STIME>1</STIME>' => "b has another cloud's guest", '<VM><STIME>2</STIME>' => 'accepted',
      '' => 'accepted' }.each do |document, expected|
      write('0/7/vm.xml', document)
      COMMANDS.each { |command| assert_includes transfer([command], BOOTED + DEPLOYING), expected, command }
    end
  end

  def test_a_running_stranger_counts_in_any_datastore
    program('virsh', 'echo "<one:stime>1</one:stime>"')
    assert_includes transfer(COMMANDS), "b has another cloud's guest with the id 7"
    assert_path_exists "#{@pod}/met"
  end

  def test_a_transfer_looks_once_and_not_where_the_guest_has_booted
    assert_equal 'accepted', transfer(COMMANDS)
    assert_equal 'accepted', transfer(['DELETE local a:POD/0/7 7 0'], BOOTED)
    assert_equal "b\n", File.read("#{@pod}/logins")
  end

  def test_a_volume_is_a_strangers_if_it_precedes_the_first_deployment
    replace(OnepodStrangers, :OWN_VOLUMES, "#{@pod}/own-%<id>s")
    program('rbd', '[[ $* == "info --id u p/one-sys-7-1" && -e $POD/volume ]]')
    write('volume')
    2.times { assert_includes transfer(COMMANDS, DEPLOYING, VOLATILE), 'p/one-sys-7-1 is a disk of another' }
    File.delete("#{@pod}/volume")
    assert_equal 'accepted', transfer(COMMANDS, DEPLOYING, VOLATILE)
    write('volume')
    assert_equal 'accepted', transfer(COMMANDS, DEPLOYING, VOLATILE)
  end

  def test_the_scheduler_loses_only_the_places_of_that_machine
    replace(OnepodAvoidStrangers, :LIST, write('taken-ids', "7 HOSTS 1\n7 DATASTORES 0\n8 HOSTS 5\n"))
    others = match(8, [1], [5]) + match(17, [1, 5], [0])
    request = ->(own) { ["<NAME>größe</NAME><REQUIREMENTS>#{own}#{others}</REQUIREMENTS>"].pack('m0') }
    assert_equal request[match(7, [0, 11], [1])], OnepodAvoidStrangers.narrow(request[match(7, [0, 1, 11], [0, 1])])
  end

  private

  def match(id, hosts, datastores)
    "<VM><ID>#{id}</ID><HOSTS>#{ids(hosts)}</HOSTS><DATASTORES>#{ids(datastores)}</DATASTORES></VM>"
  end

  def ids(numbers)
    numbers.map { |id| "<ID>#{id}</ID>" }.join
  end

  def transfer(commands, history = DEPLOYING, disks = '')
    machine = add('vm', 7, "<STIME>2</STIME><TEMPLATE>#{disks}</TEMPLATE><HISTORY_RECORDS>#{history}</HISTORY_RECORDS>")
    words = commands.map { |command| command.sub('POD', @pod).split }
    check = ->((action, _driver, *arguments)) { OnepodStrangers.new(machine, 'front-end').check(action, arguments) }
    Thread.new { verdict { words.each(&check) } }.value
  end
end
