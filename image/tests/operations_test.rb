# frozen_string_literal: true

require_relative 'helper'
require_relative '../drivers/live_migration'
require_relative '../drivers/serial_firewall'

# An update of the firewall ends when the test lets it.
class ExecDriver
  def update_sg(_id, gate) = gate.pop
  def update_nic(_id, gate) = gate.pop
end

# The vendor's operations that can lose data or rules.
class OperationsTest < PodTest
  THIN = '<DISK><TM_MAD>fs_lvm_ssh</TM_MAD><LVM_THIN_ENABLE>yes</LVM_THIN_ENABLE></DISK>'

  def test_a_live_migration_is_refused_only_where_it_can_lose_data
    { ['7.4.0', 100, '<SNAPSHOT/>'] => 'damage its snapshots', ['7.0.2', 0, THIN] => 'damage its thin volumes',
      ['7.4.0', 0, '<SNAPSHOT/>'] => 'accepted', ['7.4.0', 100, THIN] => 'accepted',
      ['7.4.2', 100, '<SNAPSHOT/>'] => 'accepted', ['7.10.0', 0, THIN] => 'accepted' }.each do |given, expected|
      assert_includes migrate(*given), expected, given
    end
  end

  def test_updates_of_one_machines_firewall_take_turns
    gates = Array.new(3) { Thread::Queue.new }
    threads = [[:update_sg, '7'], [:update_nic, '7'], [:update_sg, '8']].zip(gates).map do |(action, id), gate|
      Thread.new { ExecDriver.new.public_send(action, id, gate) }.tap { |thread| Thread.pass until thread.stop? }
    end
    assert_equal [1, 0, 1], gates.map(&:num_waiting)
    gates.each(&:close)
    threads.each(&:join)
  end

  private

  def migrate(release, datastore, template)
    replace(OnepodLiveMigration, :RELEASE, write('release', "#{release}\n"))
    history = [0, datastore].map { |id| "<HISTORY><DS_ID>#{id}</DS_ID></HISTORY>" }.join
    machine = add('vm', 7, "<TEMPLATE>#{template}</TEMPLATE><HISTORY_RECORDS>#{history}</HISTORY_RECORDS>")
    verdict { OnepodLiveMigration.check(machine) }
  end
end
