# frozen_string_literal: true

# Loaded into OneForm, and refuses the requests that make Terraform create machines. The playbook that configures them
# afterwards waits for the front-end on port 22, and fails: the machines would stay, unusable and paid for.
module OnepodProvisions
  REASON = 'This front-end runs in a container, where the playbooks of OneForm cannot configure hosts. It does not ' \
           'create, grow or retry provisions, and nothing was changed. Add hosts with `onepod host add`, and remove ' \
           'a provision with `oneprovision deprovision`: see docs/oneform.md of opennebula-kubernetes'
  # The actions on a provision that need no playbook (provision_controller.rb, 7.2.0 and 7.4.0). Those that a later
  # release adds are refused until they are listed.
  ALLOWED = %w[undeploy add-ip remove-ip chmod chown chgrp].freeze

  def self.refuse?(env)
    _api, _version, collection, _id, action = env['PATH_INFO'].split('/').reject(&:empty?)
    return false unless env['REQUEST_METHOD'] == 'POST' && collection == 'provisions'

    action == 'scale' ? !shrinks?(env) : !ALLOWED.include?(action)
  end

  def self.shrinks?(env)
    body = env['rack.input']&.read.to_s
    env['rack.input'] = StringIO.new(body)
    request = JSON.parse(body)
    request.is_a?(Hash) && request['direction'].to_s.casecmp?('down')
  rescue JSON::ParserError
    false
  end

  def call(env)
    return super unless OnepodProvisions.refuse?(env)

    # The form of OneForm's own errors, which its commands and the web interface show.
    [405, { 'content-type' => 'application/json' }, [JSON.generate(err_code: 405, message: REASON)]]
  end
end

# OneForm chooses the directory of its gems after this file has run, so this file loads no library itself.
unless ENV['ALLOW_PROVISIONS'] == 'true'
  TracePoint.new(:class) do |trace|
    next unless Module.instance_method(:name).bind_call(trace.self) == 'Sinatra::Base'

    trace.self.prepend(OnepodProvisions)
    trace.disable
  end.enable
end
