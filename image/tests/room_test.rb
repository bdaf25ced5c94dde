# frozen_string_literal: true

require_relative 'helper'
require_relative '../drivers/room'

# Transfers to the front-end that run at the same time.
class RoomTest < PodTest
  PLACE = OnepodPlace.new('/a', 'front-end')

  def setup
    replace(OnepodRoom, :MEASURE, "cat #{write('room', '100')}")
  end

  def test_two_transfers_do_not_count_on_the_same_room
    second = OnepodRoom.hold(PLACE, 60) do
      thread = Thread.new { verdict { OnepodRoom.hold(PLACE, 60) { :copied } } }
      Thread.pass until !thread.alive? || thread.backtrace.to_a.any?(/in .(Thread::ConditionVariable#)?wait'/)
      write('room', '40')
      thread
    end
    assert_includes second.value, 'has room for'
  end
end
