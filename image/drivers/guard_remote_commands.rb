# frozen_string_literal: true

require_relative 'forms'
require_relative 'when_defined'

# Keeps the commands that are meant for a hypervisor or a guest out of the front-end's shell, and a tenant's text out
# of the hypervisor's.
module OnepodGuardRemoteCommands
  # The vendor's code puts the whole command between single quotes (7.0.2 to 7.4.0, CommandManager.rb).
  module Quoting
    def run(command, *arguments)
      super(command.gsub("'") { "'\\''" }, *arguments)
    end
  end

  # The vendor's code ends a script's input, which has a tenant's text, with a fixed line (7.0.2 to 7.4.0,
  # OpenNebulaDriver.rb). No text can have a random one.
  module ScriptInput
    START = "cat << 'EOT' |"
    FINISH = "\nEOT\n"

    def run(command, input = nil, *rest)
      return super unless command.start_with?(START) && input&.end_with?(FINISH)

      word = "EOT_#{Random.urandom(16).unpack1('H*')}"
      super(command.sub('EOT', word), "#{input.delete_suffix(FINISH)}\n#{word}\n", *rest)
    end
  end

  # `onevm exec`, since 7.2. The driver escapes the command for the host's shell, but not its input.
  module GuestInput
    def exec(id, request)
      OnepodForm.check_all(decode(request), 'VM/TEMPLATE/QEMU_GA_EXEC/STDIN' => OnepodForm::BASE64)
      super
    rescue OnepodRefusal => e
      send_message('EXEC', 'FAILURE', id, e.message)
    end
  end
end

OnepodWhenDefined.of('RemotesCommand') { |command| command.singleton_class.prepend(OnepodGuardRemoteCommands::Quoting) }
OnepodWhenDefined.of('ExecDriver') { |driver| driver.prepend(OnepodGuardRemoteCommands::GuestInput) }
OnepodWhenDefined.of('SshStreamCommand') { |command| command.prepend(OnepodGuardRemoteCommands::ScriptInput) }
