# frozen_string_literal: true

require_relative 'when_defined'

# Lets only one update of a machine's firewall run at a time. The script releases its lock between the removal of the
# old rules and the new ones, so two updates can leave the machine without any (the vendor's #8143, fixed in 7.4.2).
module OnepodSerialFirewall
  # Machines share these locks, so that their number is bounded.
  LOCKS = Array.new(64) { Mutex.new }.freeze

  %i[update_sg update_nic].each do |action|
    define_method(action) do |id, request|
      LOCKS[id.to_i % LOCKS.size].synchronize { super(id, request) }
    end
  end
end

OnepodWhenDefined.of('ExecDriver') { |driver| driver.prepend(OnepodSerialFirewall) }
