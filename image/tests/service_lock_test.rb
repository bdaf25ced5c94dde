# frozen_string_literal: true

require_relative 'helper'
require_relative '../drivers/when_defined'
require_relative '../oneflow/service_lock'

module OpenNebula
  # Has the name and the shape of the vendor's pool.
  class ServicePool
    def get(id, user = nil)
      yield id, user
    end
  end
end

# Has the name and the shape of the vendor's autoscaler, and calls the test during each pass and each sleep.
class ServiceAutoScaler
  def initialize(during)
    @during = during
    @interval = 0
  end

  def start
    2.times do
      @during.call(:pass)
      sleep(@interval)
    end
  end

  # Stands between the lock's `sleep` and Ruby's.
  def sleep(_seconds)
    @during.call(:sleep)
  end
end

# When OneFlow keeps onepod from changing services.
class ServiceLockTest < PodTest
  def setup
    replace(OnepodServiceLock, :FILE, "#{@pod}/oneflow.lock")
  end

  def test_a_change_of_a_service_has_the_lock_until_it_ends
    pool = OpenNebula::ServicePool.new
    assert_equal [5, 'owner', true], pool.get(5, 'owner') { |*arguments| [*arguments, locked?] }
    assert_raises(IOError) { pool.get(5) { raise IOError } }
    refute locked?
  end

  def test_the_autoscaler_has_the_lock_except_while_it_sleeps
    seen = []
    ServiceAutoScaler.new(->(phase) { seen << [phase, locked?] }).start
    assert_equal [[:pass, true], [:sleep, false]] * 2, seen
  end

  private

  def locked?
    File.open(OnepodServiceLock::FILE) { |lock| !lock.flock(File::LOCK_EX | File::LOCK_NB) }
  end
end
