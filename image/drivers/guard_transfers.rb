# frozen_string_literal: true

require_relative 'disk_keeper'
require_relative 'transfer'
require_relative 'transfer_script'
require_relative 'when_defined'

# Checks each command of the transfer driver, which the drivers of hypervisors also use for contexts and new disks.
module OnepodGuardTransfers
  def action_transfer(id, path)
    OnepodApi.persist { OnepodTransferScript.new(id, path).check } if File.exist?(path)
  rescue StandardError => e
    send_message('TRANSFER', 'FAILURE', id, e.message[/.*/])
  else
    super
  end

  def do_transfer_action(id, words, *rest)
    checked = OnepodApi.persist { OnepodTransfer.new(id, words, @config).tap(&:check).words }
  rescue OnepodRefusal => e
    return ['FAILURE', e.message] unless words.first.match?(/\ADELETE\b/i)

    # The owner must be able to terminate a refused machine. A disk that is a file goes with the machine's folder.
    log(id, "A deletion is skipped: #{e.message}")
    ['SUCCESS', '-']
  rescue StandardError => e
    ['FAILURE', "onepod cannot check the disks of the virtual machine: #{e.message[/.*/]}"]
  else
    OnepodDiskKeeper.new(id, checked, @config).run { super(id, checked, *rest) }
  end
end

OnepodWhenDefined.of('TransferManagerDriver') { |driver| driver.prepend(OnepodGuardTransfers) }
