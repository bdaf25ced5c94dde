# frozen_string_literal: true

# The image has this file as rubygems/defaults/ruby.rb in Ruby's site directory, which RubyGems loads into every
# program. Unlike a variable or a key of oned.conf, it is not lost when a user sets RUBYLIB or mounts that file.
command_line = File.binread('/proc/self/cmdline')
require '/usr/share/onepod/whole_output' if command_line.match?(%r{/(mads|onehem|remotes)/})
require '/usr/share/onepod/guard_login_group' if command_line.match?(%r{/one(flow|form|ks)-server\.rb\0})
case command_line
when %r{/mads/one_datastore\.rb\0}
  require '/usr/share/onepod/datastore_filter'
  require '/usr/share/onepod/guard_image'
  require '/usr/share/onepod/redact_errors'
when %r{/mads/one_(tm|vmm_exec)\.rb\0}
  require '/usr/share/onepod/guard_transfers'
  require '/usr/share/onepod/guard_remote_commands'
  require '/usr/share/onepod/guard_consoles'
  require '/usr/share/onepod/guard_domain'
  require '/usr/share/onepod/failed_login'
  require '/usr/share/onepod/firmware_state'
  require '/usr/share/onepod/serial_firewall'
  require '/usr/share/onepod/redact_errors'
when %r{/mads/one_sched\.rb\0}
  require '/usr/share/onepod/when_defined'
  require '/usr/share/onepod/avoid_strangers'
when %r{/mads/one_auth_mad\.rb\0}
  require '/usr/share/onepod/guard_server_logins'
when %r{/auth/server_\w+/authenticate\0}
  require '/usr/share/onepod/guard_server_tokens'
when %r{/mads/one_hm\.rb\0}
  require '/usr/share/onepod/record_grants'
when %r{/tm/[^/\0]+/restore\0}
  require '/usr/share/onepod/guard_restore'
when %r{/tm/local/mvds\0}
  ENV['BASH_ENV'] = '/usr/share/onepod/guard_saved_image.sh'
when %r{/oneflow/oneflow-server\.rb\0}
  require '/usr/share/onepod/when_defined'
  require '/usr/share/onepod/service_lock'
  require '/usr/share/onepod/api'
  require '/usr/share/onepod/guard_services'
when %r{/onegate/onegate-server\.rb\0}
  require '/usr/share/onepod/when_defined'
  require '/usr/share/onepod/guard_gate'
end

# Ruby obeys HTTP_PROXY, but warns of it at each request. The lower-case name would also redirect curl's downloads.
if ENV.key?('HTTP_PROXY')
  def Warning.warn(message, **)
    super unless message.include?('HTTP_PROXY is discouraged')
  end
end
