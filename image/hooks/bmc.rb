# frozen_string_literal: true

require 'open3'

# A host's baseboard management controller, which speaks IPMI 2.0 at the address in the host's attribute FENCE_IP.
class OnepodBmc
  LOGINS = '/run/secrets/fencing'
  POWER_OFF_SECONDS = 30

  def initialize(host, pool)
    @host = host.text('NAME')
    @address = host.text('TEMPLATE/FENCE_IP').to_s.strip
    raise 'it has no attribute FENCE_IP' if @address.empty?

    twin = pool.find { |other| other.text('NAME') != @host && other.text('TEMPLATE/FENCE_IP') == @address }
    raise "#{twin.text('NAME')} has the same FENCE_IP" if twin
  end

  # "on" or "off".
  def power
    ipmitool('status')[/^Chassis Power is (on|off)$/, 1] or raise "the BMC #{@address} reports no power state"
  end

  # Only the state counts. A BMC accepts the command before it acts, and one that shares the host's network port can
  # lose its link, and so its answers, when the power goes.
  def power_off
    command_error = error_of { ipmitool('off') }
    deadline = Time.now + POWER_OFF_SECONDS
    loop do
      # An unanswered query takes most of the time, so the last one starts after the deadline.
      is_last = Time.now > deadline
      state_error = error_of { raise "the BMC #{@address} leaves the power on" unless power == 'off' } or break
      raise command_error || state_error if is_last

      sleep 1
    end
  end

  private

  def error_of
    yield
    nil
  rescue RuntimeError => e
    e
  end

  def ipmitool(verb)
    command = %W[timeout 60 ipmitool -I lanplus -L OPERATOR -H #{@address} -U #{login('username')} -E chassis power]
    output, status = Open3.capture2e({ 'IPMITOOL_PASSWORD' => login('password') }, *command, verb)
    return output if status.success?

    raise "the BMC #{@address} fails: #{output.lines.last&.strip}. Check FENCE_IP, the login and networkPolicy.bmcs"
  end

  def login(key)
    file = ["#{LOGINS}/#{@host}.#{key}", "#{LOGINS}/#{key}"].find { |path| File.file?(path) }
    raise "fencing.existingSecret is not set, or its Secret has no key #{key}" unless file

    File.read(file, encoding: 'BOM|UTF-8').chomp
  end
end
