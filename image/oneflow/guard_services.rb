# frozen_string_literal: true

require_relative 'service_rights'

# Makes OneFlow act on a service with the rights of the service's owner. service_rights.rb has the rule.
module OnepodGuardServices
  # onepod has this key in a service whose step waits after a restore (onepod-guests, orders/services.rs).
  WAITING = 'onepod_waiting'
  FAILED_STATES = { 'PENDING' => 'FAILED_DEPLOYING', 'DEPLOYING' => 'FAILED_DEPLOYING',
                    'UNDEPLOYING' => 'FAILED_UNDEPLOYING', 'SCALING' => 'FAILED_SCALING' }.freeze

  # Every step of a service is the block of a `get`.
  module Pool
    def get(id, login = nil)
      return super unless block_given?

      super do |service, *rest|
        service.onepod_step(OnepodServiceRights.new(service, login, self)) { yield service, *rest }
      end
    end
  end

  # Runs a step with other rights, and shows a refused one as failed.
  module Service
    def onepod_step(rights, &step)
      @client = rights
      result = catch(rights, &step)
      return result unless rights.refusal

      onepod_fail
      log_error("Refused with the rights of the service's owner: #{rights.refusal.message}")
      update
      rights.refusal
    end

    # OneFlow's own choice is the owner in the service's group, whether or not the owner is a member.
    def replace_client(_client)
      @client.use_group_of_service
    end

    def onepod_waiting?
      @body&.key?(WAITING)
    end

    private

    # OneFlow would leave the service in the state of its step, although nothing continues that step.
    def onepod_fail
      scaling = @body['roles'].select { |role| role['scale_way'] }
      failed = scaling.any? && running? ? 'FAILED_SCALING' : FAILED_STATES[state_str]
      scaling.each { |role| role['state'] = OpenNebula::Role::STATE[failed] } if failed == 'FAILED_SCALING'
      self.state = OpenNebula::Service::STATE[failed] if failed
    end
  end

  # `onepod recover release` asks as oneadmin for what OneFlow would have done at its start.
  module LifeCycle
    def recover_action(login, id, *delete)
      is_release = login && delete.none? && @srv_pool.get(id, login).onepod_waiting? &&
                   login == OnepodApi.info('user', 0).text('NAME')
      super(is_release ? nil : login, id, *delete)
    end
  end

  # The autoscaler evaluates a role's policies with what serveradmin has read of all machines.
  module Role
    def info_nodes(*)
      return [] unless nodes_ids.all?(Integer)

      super.select do |node|
        vm = node['vm_info']['VM']
        vm['UID'] == service['UID'] || vm['USER_TEMPLATE'].to_h['SERVICE_ID'] == service['ID']
      end
    end
  end

  # An event has the service and the role that its machine names, so the service must name that machine too.
  module WatchDog
    def start(pool)
      @onepod_pool = pool
      super
    end

    private

    def check_role_state(id, role, node, event = nil)
      super if !event || onepod_lists?(id, role, node)
    end

    # An exception would end the one thread that watches all services.
    def onepod_lists?(id, role, node)
      @onepod_pool.get(id).roles.fetch(role).nodes_ids.include?(node)
    rescue StandardError
      false
    end
  end

  { 'OpenNebula::ServicePool' => Pool, 'OpenNebula::Service' => Service, 'OpenNebula::Role' => Role,
    'ServiceLCM' => LifeCycle, 'ServiceWD' => WatchDog }.each do |name, guard|
    OnepodWhenDefined.of(name) { |vendors| vendors.prepend(guard) }
  end
end
