# frozen_string_literal: true

require_relative 'when_defined'

# Lets an operation on a guest fail when ssh ends early, as it does for the host of another installation. The vendor's
# code writes the script's input into the closed pipe, and its thread dies without an answer to oned. The guest then
# stays in a state such as SAVE_STOP (7.0.2 to 7.4.0, ssh_stream.rb).
module OnepodFailedLogin
  # The vendor's code reads ssh's exit code and message afterwards.
  module Input
    def write(*texts)
      super
    rescue Errno::EPIPE
      0
    end
  end

  def open
    super.tap { stdin.extend(Input) }
  end
end

OnepodWhenDefined.of('SshStream') { |stream| stream.prepend(OnepodFailedLogin) }
