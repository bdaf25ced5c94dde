# frozen_string_literal: true

require_relative 'place'

# Lets a transfer to the front-end begin only if it fits, also beside the transfers that are under way.
module OnepodRoom
  # Prints the bytes that a folder can take (crates/onepod-os/src/files/space.rs).
  MEASURE = '/usr/local/bin/onepod room "$1"'
  MEBIBYTE = 1 << 20

  @promised = 0
  @lock = Mutex.new
  @released = ConditionVariable.new

  class << self
    # Yields while `bytes` at `place` are promised to the caller. Raises an OnepodRefusal.
    def hold(place, bytes)
      return yield unless place.local?

      promise(place, bytes)
      begin
        yield
      ensure
        release(bytes)
      end
    end

    private

    # What the other transfers have written counts twice, so only their end tells whether this one fits.
    def promise(place, bytes)
      @lock.synchronize do
        until (room = Integer(place.run(MEASURE, File.dirname(place.path)))) >= bytes + @promised
          raise OnepodRefusal, shortage(bytes, room) if @promised.zero?

          @released.wait(@lock)
        end
        @promised += bytes
      end
    end

    def release(bytes)
      @lock.synchronize do
        @promised -= bytes
        @released.broadcast
      end
    end

    # A machine's ERROR shows the first 60 characters, and its log the rest.
    def shortage(bytes, room)
      "The front-end has room for #{room / MEBIBYTE} of the #{bytes.fdiv(MEBIBYTE).ceil} MiB."
    end
  end
end
