# frozen_string_literal: true

require 'socket'
require_relative 'forms'

# The copy of a cloud has the images and the disks of its original, perhaps on the same storage. It must not delete or
# change them while the original may run, which only the pod's process 1 knows
# (crates/onepod-hosts/src/ownership/storage.rs). The guests on its own hosts are its own.
module OnepodSharedStorage
  SOCKET = '/run/onepod/ownership'
  # The other actions of the datastore driver read, or write under a new name.
  CHANGES = /\A(RM|SNAP_\w+|INCREMENT_FLATTEN|RESIZE)\z/.freeze
  LOCAL_DRIVERS = %w[local ssh].freeze
  REFUSAL = /\A\{"Err":"(.*)"\}$/.freeze

  # Both raise an OnepodRefusal.
  def self.check(action)
    expect_own if CHANGES.match?(action)
  end

  def self.check_transfer(action, driver, source, front_end)
    is_shared = case action
                when /\ALN\b/i then true
                when /\A(CLONE|MKIMAGE|MKSWAP)\b/i then !LOCAL_DRIVERS.include?(driver)
                when /\A(MV|MVDS|DELETE)\b/i then source.start_with?("#{front_end}:")
                end
    expect_own if is_shared
  end

  def self.expect_own
    return unless File.socket?(SOCKET)

    answer = UNIXSocket.open(SOCKET) do |socket|
      socket.puts('"ExpectOwnStorage"')
      socket.readline
    end
    raise OnepodRefusal, answer[REFUSAL, 1] if REFUSAL.match?(answer)
  end
end
