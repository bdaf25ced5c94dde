# frozen_string_literal: true

require_relative 'helper'
require_relative '../drivers/when_defined'
require_relative '../oneflow/guard_services'

# What OneFlow's autoscaler and watchdog, which read as serveradmin, take from machines.
class GuardServicesTest < Minitest::Test
  # Has the shape of the vendor's role.
  Role = Struct.new(:service, :vms) do
    prepend OnepodGuardServices::Role
    def nodes_ids = vms.keys
    def info_nodes(_pool) = vms.map { |id, vm| { 'deploy_id' => id, 'vm_info' => { 'VM' => vm } } }
  end

  # Has the shape of the vendor's watchdog, whose pool has the events here.
  class WatchDog
    prepend OnepodGuardServices::WatchDog
    def start(pool) = pool.events.filter_map { |event| check_role_state(7, *event, {}) }
    def check_role_state(_id, role, node, _event) = [role, node]
  end

  Pool = Struct.new(:roles, :events) do
    def get(_id) = self
  end

  SERVICE = { 'ID' => '7', 'UID' => '2' }.freeze

  def test_a_policy_reads_only_the_machines_of_its_service
    vms = { 1 => { 'UID' => '2' }, 2 => { 'UID' => '3' },
            3 => { 'UID' => '1', 'USER_TEMPLATE' => { 'SERVICE_ID' => '7' } } }
    assert_equal([1, 3], Role.new(SERVICE, vms).info_nodes(nil).map { |node| node['deploy_id'] })
    assert_empty Role.new(SERVICE, { 'one' => vms[1] }).info_nodes(nil)
  end

  def test_an_event_counts_only_for_a_machine_of_the_role
    pool = Pool.new({ 'web' => Role.new(SERVICE, { 1 => {} }) }, [['db', 1], ['web', 2], ['web', 1]])
    assert_equal [['web', 1]], WatchDog.new.start(pool)
  end
end
