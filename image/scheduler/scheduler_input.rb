# frozen_string_literal: true

# Buffers the standard input of the scheduler's driver, so that oned never waits when it sends a request.
#
# The driver reads no request while it works on one. oned sends requests while it holds the lock of the placement plan,
# and needs that lock to accept the driver's answers. In a burst of new virtual machines both pipes fill up, and
# oned stops the life cycle of all virtual machines until it is restarted (7.4.0, PlanManager::action_finished).
module OnepodSchedulerInput
  # Of Linux. Several threads of oned write requests, which get mixed if one does not fit into the pipe.
  F_SETPIPE_SZ = 1031
  PIPE_BYTES = 1 << 20

  def self.start
    from_oned = $stdin.dup
    enlarge(from_oned)
    reader, writer = IO.pipe
    $stdin.reopen(reader)
    lines = Thread::Queue.new
    Thread.new { receive(from_oned, lines) }
    Thread.new { pass_on(lines, writer) }
  end

  def self.enlarge(pipe)
    pipe.fcntl(F_SETPIPE_SZ, PIPE_BYTES)
  rescue SystemCallError
    # The user has used up the kernel's allowance for pipes, and the buffer works without it.
    nil
  end

  def self.receive(from_oned, lines)
    from_oned.each_line { |line| lines << line }
    lines.close
  end

  # Each request to place has all pending virtual machines, so only the newest waiting request is of use.
  def self.pass_on(lines, driver)
    while (first = lines.pop)
      waiting = [first] + Array.new(lines.size) { lines.pop }
      placements, others = waiting.partition { |line| line.start_with?('PLACE ') }
      driver.write(*placements.last(1), *others)
    end
    driver.close
  end
end

OnepodSchedulerInput.start
