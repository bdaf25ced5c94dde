# frozen_string_literal: true

require_relative 'image_request'
require_relative 'when_defined'

# Wraps the scripts of the datastore driver. One that writes a new image in the pod runs through `onepod guard-image`,
# which keeps a reserve on the data volume and removes partial files (crates/onepod-cloud/src/image_files/guard.rs).
# One that downloads, or reads a tenant's disk, gets shell functions in place of some programs.
module OnepodGuardImage
  SCRIPT = %r{\A\S+/(cp|clone|mkfs|snap_flatten|stat) \d+\z}.freeze
  WRITING_SCRIPT = %r{/fs/(cp|clone|mkfs) }.freeze
  # A shell function leaves the reason of its refusal in a file with this prefix.
  REFUSALS = '/run/onepod/refusal'

  # The driver calls LocalCommand.run with "SCRIPT ID", a logger and oned's request (7.0.2 to 7.4.0, one_datastore.rb).
  def run(command, *arguments)
    action = command[SCRIPT, 1] or return super
    require 'shellwords'
    request = OnepodImageRequest.new(action.upcase, arguments[1])
    directory = WRITING_SCRIPT.match?(command) && request.local_directory
    command = "/usr/local/bin/onepod guard-image #{directory.shellescape} #{command}" if directory
    arguments[1] = request.to_base64
    onepod_with_guard(request) { |prefix| super("#{prefix}#{command}", *arguments) }
  end

  private

  def onepod_with_guard(request)
    guard = request.shell_guard or return yield ''
    refusal = "#{REFUSALS}-#{Random.urandom(8).unpack1('H*')}"
    server = "ONEPOD_ANY_SERVER=#{'yes' if request.any_server?}"
    script = yield "exec env BASH_ENV=#{__dir__}/#{guard} ONEPOD_REFUSAL=#{refusal} #{server} "
    return script unless File.exist?(refusal)

    script.stderr.replace(File.read(refusal)) unless script.code.zero?
    File.delete(refusal)
    script
  end
end

OnepodWhenDefined.of('LocalCommand') { |command| command.singleton_class.prepend(OnepodGuardImage) }
