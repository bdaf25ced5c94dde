# frozen_string_literal: true

# The part of check_guards.rb for code that cannot be tried without oned: it fails the image's build unless the vendor's
# files still have the classes and methods that this code attaches to.
module OnepodCheckSources
  KVM = '/usr/share/onepod/data/remotes/vmm/kvm'
  # Our file, the vendor's file, by default below /usr/lib/one, and what that must contain.
  EXPECTED = [
    ['record_grants.rb', 'mads/one_hm.rb', 'class HookManagerDriver < OpenNebulaDriver'],
    ['whole_output.rb', 'ruby/CommandManager.rb', 'def capture3_timeout(*cmd)'],
    ['failed_login.rb', 'ruby/ssh_stream.rb', 'class SshStream', 'def open', ':stdin'],
    ['guard_consoles.rb', 'mads/one_vmm_exec.rb', 'class ExecDriver', 'def get_ssh_stream(', '@shell = ',
     '@vmm.do_action(', '=> :deploy,', '=> domain,', '=> :restore,',
     'ACTION[:snapshot_create],', 'ACTION[:snapshot_delete],'],
    ['firmware_state.rb', 'mads/one_vmm_exec.rb', '@hypervisor = ', '[dfile, :host]',
     '[:deploy_id, :dest_host, :host]'],
    ['guard_consoles.rb', 'ruby/ssh_stream.rb', 'class SshStreamCommand', '@stream.open unless @stream.opened?'],
    ['guard_saved_consoles.sh', "#{KVM}/restore", '#!/bin/bash', "\nvirsh --connect $LIBVIRT_URI save-image-dumpxml"],
    ['guard_saved_consoles.sh', "#{KVM}/snapshot_create", '#!/bin/bash',
     ' virsh --connect $LIBVIRT_URI snapshot-dumpxml'],
    ['guard_remote_commands.rb', 'ruby/OpenNebulaDriver.rb', %("cat << 'EOT' | ), '}\nEOT\n"'],
    ['guard_server_tokens.rb', 'ruby/opennebula/server_x509_auth.rb', 'class OpenNebula::ServerX509Auth',
     'def authenticate(', 'decrypt(signed_text)'],
    ['guard_login_group.rb', 'ruby/cloud/CloudAuth.rb', 'class CloudAuth', 'def auth(', 'def client(username'],
    ['service_lock.rb', 'oneflow/lib/ServiceAutoScaler.rb', 'class ServiceAutoScaler', 'def start', 'sleep(@interval)'],
    ['service_lock.rb', 'ruby/opennebula/flow/service_pool.rb', 'class ServicePool', 'def get(service_id,'],
    ['guard_services.rb', 'ruby/opennebula/flow/service_pool.rb', 'def get(service_id, external_user = nil, &block)',
     'def client(user_name = nil)'],
    ['guard_services.rb', 'oneflow/lib/models/service.rb', 'class Service < DocumentJSON', 'def replace_client(',
     'attr_reader :roles, :client', 'def log_error(', 'def running?'],
    ['guard_services.rb', 'oneflow/lib/models/role.rb', 'class Role', 'def info_nodes(', "obj['vm_info']",
     "extra_template['SERVICE_ID'] = @service.id"],
    ['guard_services.rb', 'oneflow/lib/models/vmrole.rb', '@service.client', "@body['scale_way'] ="],
    ['guard_services.rb', 'oneflow/lib/LifeCycleManager.rb', 'class ServiceLCM',
     'def recover_action(external_user, service_id, delete = false)', '@srv_pool.get(service_id, external_user) do'],
    ['guard_services.rb', 'oneflow/lib/ServiceWatchDog.rb', 'class ServiceWD', 'def start(service_pool)',
     'def check_role_state(service_id, role_name, node, states = nil)'],
    ['guard_gate.rb', 'onegate/onegate-server.rb', "require 'sinatra'", 'def get_service(', 'def get_vm(',
     'get_vm(requested_vm_id, client)', 'get_vm(vm_deploy_id, client)']
  ].freeze

  def self.run
    EXPECTED.each do |ours, theirs, *texts|
      source = File.binread(File.expand_path(theirs, '/usr/lib/one'))
      missing = texts.find { |text| !source.include?(text) } or next
      abort "#{ours} does not attach to this release of OpenNebula, and must be adapted: #{theirs} lacks `#{missing}`"
    end
  end
end
