# frozen_string_literal: true

require_relative 'transfer'
require_relative 'when_defined'

# Checks each command of the transfer driver, which the drivers of hypervisors also use for contexts and new disks.
module OnepodGuardTransfers
  def do_transfer_action(id, words, *)
    OnepodTransfer.new(id, words, @config).check
  rescue OnepodRefusal => e
    return ['FAILURE', e.message] unless words.first.match?(/\ADELETE\b/i)

    # A refused virtual machine has got no disks, and its owner must be able to terminate it.
    log(id, "Nothing is deleted on the host: #{e.message}")
    ['SUCCESS', '-']
  rescue StandardError => e
    ['FAILURE', "onepod cannot check the disks of the virtual machine: #{e.message[/.*/]}"]
  else
    super
  end
end

OnepodWhenDefined.of('TransferManagerDriver') { |driver| driver.prepend(OnepodGuardTransfers) }
