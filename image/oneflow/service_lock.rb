# frozen_string_literal: true

# Keeps OneFlow from undoing `onepod recover release` and `discard`, which change services in the database. OneFlow
# writes back what it has read earlier, so it holds a shared lock from each read to its write. onepod takes the same
# lock exclusively (onepod-guests, orders/services.rs).
module OnepodServiceLock
  FILE = '/run/onepod/oneflow.lock'

  def self.share
    File.open(FILE, File::RDONLY | File::CREAT) do |lock|
      lock.flock(File::LOCK_SH)
      yield lock
    end
  end

  # `get` reads a service, and its block writes the whole service.
  module Pool
    def get(*)
      OnepodServiceLock.share { super }
    end
  end

  # Between two sleeps, the autoscaler reads all services, then all VMs, and then writes the policies of each service.
  module AutoScaler
    def start
      OnepodServiceLock.share do |lock|
        @onepod_lock = lock
        super
      end
    end

    private

    def sleep(seconds)
      @onepod_lock.flock(File::LOCK_UN)
      super
      @onepod_lock.flock(File::LOCK_SH)
    end
  end
end

OnepodWhenDefined.of('OpenNebula::ServicePool') { |pool| pool.prepend(OnepodServiceLock::Pool) }
OnepodWhenDefined.of('ServiceAutoScaler') { |scaler| scaler.prepend(OnepodServiceLock::AutoScaler) }
