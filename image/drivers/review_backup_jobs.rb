# frozen_string_literal: true

require_relative 'backup_job'
require_relative 'when_defined'

# Looks at each backup job that was created or changed, so that it keeps no machine of another tenant until it runs.
class OnepodBackupJobReviewer
  CHANGE = %r{\A<HOOK_MESSAGE><HOOK_TYPE>API</HOOK_TYPE><CALL>one\.backupjob\.(allocate|update)<}.freeze
  # A user's text can look the same, which only adds a job to look at.
  RETURNED_ID = %r{<POSITION>2</POSITION><TYPE>OUT</TYPE><VALUE>(\d{1,9})</VALUE>}.freeze
  # Enough of an event's base64 for the name of its call.
  HEAD = 128

  def initialize(config)
    @config = config
    @ids = Queue.new
    Thread.new { loop { review(@ids.pop) } }
  end

  def notify(base64)
    return unless CHANGE.match?(base64[0, HEAD].unpack1('m'))

    base64.unpack1('m').scan(RETURNED_ID).flatten.uniq.each { |id| @ids << id }
  end

  private

  def review(id)
    OnepodApi.persist do
      job = OnepodApi.info('backupjob', id)
      OnepodBackupJob.new(job, @config).remove_foreign_machines if job
    end
  rescue StandardError => e
    warn "onepod cannot check the machines of backup job #{id}: #{e.message}"
  end
end

# The hook manager's driver gets all events, whether or not there are hooks.
module OnepodReviewBackupJobs
  def trigger_action(action, _id, *arguments)
    (@onepod_reviewer ||= OnepodBackupJobReviewer.new(@config)).notify(arguments.last.to_s) if action == :EXECUTE
    super
  end
end

OnepodWhenDefined.of('HookManagerDriver') { |driver| driver.prepend(OnepodReviewBackupJobs) }
