#!/usr/bin/ruby
# frozen_string_literal: true

# The vendor's host_error.rb runs this with a failed host, and restarts the host's guests only if it succeeds.
#
# The state ERROR says only that this front-end cannot monitor the host, and a pod that has moved may reach no host at
# all. So a host is powered off only if other hosts confirm that it is silent.
require_relative '../api'
require_relative 'bmc'
require_relative 'witnesses'

# After a restore, the guests of such a host may run elsewhere already, and would be started a second time.
UNEXAMINED_HOSTS = '/run/onepod/unexamined-hosts'

host = OnepodApi.parse($stdin.read.unpack1('m'))
begin
  if File.exist?(UNEXAMINED_HOSTS) && File.readlines(UNEXAMINED_HOSTS, chomp: true).include?(host.text('NAME'))
    raise 'it has not been examined since the restore. Run `onepod recover`'
  end

  pool = OnepodApi.pool('host')
  bmc = OnepodBmc.new(host, pool)
  OnepodWitnesses.new(host, pool).confirm_silence
  bmc.power_off unless bmc.power == 'off'
  puts "#{host.text('NAME')} is powered off."
rescue StandardError => e
  abort "#{host.text('NAME')} is not fenced, and its guests stay: #{e.message}"
end
