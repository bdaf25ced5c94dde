# frozen_string_literal: true

require_relative 'api'

# The file with the commands of one transfer. oned does not check that it has written it, so on a full volume the file
# is empty or cut off, and the vendor's driver would report success (7.0.2 to 7.4.0, TransferManager.cc).
class OnepodTransferScript
  # Their last command moves or deletes the machine's folder.
  ENDING_WITH_FOLDER = %w[.migrate .resume .stop .epilog .delete .delete_prev .delete_both].freeze
  ATTACHMENTS = %w[.prolog_attach .epilog_detach].freeze

  def initialize(id, path)
    @id = id
    @kind = File.extname(path)
    @text = File.binread(path)
    @commands = @text.lines.map(&:split)
  end

  # Raises an OnepodRefusal.
  def check
    return if (@text.empty? || @text.end_with?("\n")) && complete?

    raise OnepodRefusal, "The front-end's volume is full, so no disk has changed. " \
                         "An administrator frees space, and then runs `onevm recover --retry #{@id}`."
  end

  private

  def complete?
    case @kind
    when *ENDING_WITH_FOLDER then @commands.dig(-1, 2).to_s.end_with?("/#{@id}")
    when '.prolog' then only_dummies? || names?(disks('TEMPLATE/DISK') + boot_files)
    when *ATTACHMENTS then @commands.any? || disks('TEMPLATE/DISK[ATTACH="YES"]').empty?
    else @commands.any?
    end
  end

  # The scripts of this driver do nothing.
  def only_dummies?
    @commands.any? && @commands.all? { |_action, driver| driver == 'dummy' }
  end

  def names?(files)
    files.all? { |file| @commands.flatten.any? { |word| word.end_with?("/#{@id}/#{file}") } }
  end

  # A shared file system is not transferred.
  def disks(path)
    transferred = machine.get_elements(path).reject { |disk| disk.text('TYPE').to_s.casecmp?('FILESYSTEM') }
    transferred.map { |disk| "disk.#{disk.text('DISK_ID')}" }
  end

  def boot_files
    %w[kernel initrd].select { |file| machine.text("TEMPLATE/OS/#{file.upcase}_DS_SOURCE") }
  end

  def machine
    @machine ||= OnepodApi.info('vm', @id) or raise 'it does not exist'
  end
end
