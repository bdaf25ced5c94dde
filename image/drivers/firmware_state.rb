# frozen_string_literal: true

require_relative 'place'
require_relative 'when_defined'

# Keeps a guest's TPM and UEFI variables in its folder, so that they last as long as its disks.
module OnepodFirmwareState
  FUNCTIONS = File.read("#{__dir__}/firmware_state.sh").freeze
  VMS = '/var/lib/one/vms'
  HAS_STATE = /<tpm |<os firmware='efi'/.freeze

  class << self
    # The XML of the last boot also has the defaults of the host and the cluster. A restored volume may lack it.
    def possible?(id)
      last = Dir["#{VMS}/#{id}/deployment.*"].max_by { |path| path[/\d+\z/].to_i }
      last.nil? || HAS_STATE.match?(File.binread(last))
    end

    def run(host, function, *arguments)
      OnepodPlace.new("#{host}:/", nil).run("#{FUNCTIONS}#{function} \"$@\"", *arguments)
    end
  end

  # A boot's first parameter is its XML in the guest's folder, and a migration's second one the new host (7.0.2 to
  # 7.4.0, one_vmm_exec.rb).
  def do_action(parameters, id, host, action, options = {})
    return super unless starts_domain?(action) && OnepodFirmwareState.possible?(id)

    first, second = parameters.shellsplit
    OnepodFirmwareState.run(host, 'restore_variables', File.dirname(first), "one-#{id}") if action == :deploy
    super.tap { |result, _| keep_firmware_state(id, action == :migrate ? second : host) if result == 'SUCCESS' }
  rescue OnepodRefusal => e
    ['FAILURE', "The guest's UEFI variables cannot be restored. #{e.message}"]
  end

  private

  def starts_domain?(action)
    %i[deploy restore migrate].include?(action) && %w[kvm qemu].include?(@hypervisor)
  end

  # A failure of the action would make oned take a running guest for stopped.
  def keep_firmware_state(id, host)
    OnepodFirmwareState.run(host, 'keep_state', "one-#{id}")
  rescue OnepodRefusal => e
    log(id, "ERROR: The guest's TPM and UEFI variables are not copied to its folder. #{e.message}")
  end
end

OnepodWhenDefined.of('ExecDriver') { |driver| driver.prepend(OnepodFirmwareState) }
