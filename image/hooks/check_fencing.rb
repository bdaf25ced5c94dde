#!/usr/bin/ruby
# frozen_string_literal: true

# Prints each host's power state, and fails unless fencing could work for all hosts.
require 'json'
require_relative '../api'
require_relative 'bmc'
require_relative 'witnesses'

pool = OnepodApi.pool('host')
failed = pool.count do |host|
  power = OnepodBmc.new(host, pool).power
  OnepodWitnesses.new(host, pool).confirm_contact if power == 'on'
  puts "#{host.text('NAME')}: power is #{power}"
  false
rescue StandardError => e
  puts "#{host.text('NAME')}: #{e.message}"
  true
end

has_hook = OnepodApi.pool('hook', -2, -1, -1).any? { |hook| hook.text('TEMPLATE/COMMAND')&.start_with?(__dir__) }
abort 'The hook onepod-fencing is missing. Set fencing.existingSecret, or restart the pod.' unless has_hook
onehem = JSON.parse(`onepod status --json`)['services'].find { |service| service['name'] == 'onehem' }
abort 'The service onehem, which runs hooks, is not ready. See the status.' unless onehem&.fetch('state') == 'ready'
exit failed.zero?
