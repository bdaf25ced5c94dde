# frozen_string_literal: true

require 'socket'
require_relative 'forms'

# The copy of a cloud has the images of its original, perhaps on the same file system. It must not delete or change them
# while it stands back, which only the pod's process 1 knows (crates/onepod-hosts/src/ownership/requests.rs).
module OnepodSharedStorage
  SOCKET = '/run/onepod/ownership'
  # The other actions of the datastore driver read, or write under a new name.
  CHANGES = /\A(RM|SNAP_\w+|INCREMENT_FLATTEN|RESIZE)\z/.freeze
  REFUSAL = /\A\{"Err":"(.*)"\}$/.freeze

  # Raises an OnepodRefusal.
  def self.check(action)
    return unless CHANGES.match?(action) && File.socket?(SOCKET)

    answer = UNIXSocket.open(SOCKET) do |socket|
      socket.puts('"ExpectOwnStorage"')
      socket.readline
    end
    raise OnepodRefusal, answer[REFUSAL, 1] if REFUSAL.match?(answer)
  end
end
