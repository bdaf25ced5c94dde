# frozen_string_literal: true

require_relative 'context_files'
require_relative 'when_defined'

# Follows oned's events, so that a machine keeps its context files even if it has not booted yet.
class OnepodGrantRecorder
  # oned does not escape users' text in an event, so both patterns end before the first such text.
  NEW_MACHINE = %r{\A<HOOK_MESSAGE><HOOK_TYPE>STATE</HOOK_TYPE><HOOK_OBJECT>VM</HOOK_OBJECT><STATE>(?!DONE)\w+</STATE>
                   <LCM_STATE>\w+</LCM_STATE><RESOURCE_ID>(?<id>\d+)</RESOURCE_ID>
                   (?:<REMOTE_HOST/><VM>|(?<service><SERVICE_ID>))}x.freeze
  TEMPLATE_CALL = %r{\A<HOOK_MESSAGE><HOOK_TYPE>API</HOOK_TYPE><CALL>one\.template\.(allocate|update|delete)<}.freeze

  def initialize(config)
    @config = config
    @events = Queue.new
    # Templates may have changed under an earlier release, or just before a crash.
    @is_stale = true
    Thread.new { loop { handle(@events.pop) } }
  end

  def notify(base64)
    @events << base64
  end

  private

  def handle(base64)
    event = base64.to_s.unpack1('m')
    follow_call(event) if TEMPLATE_CALL.match?(event)
    follow_machine(event) if event.include?('<FILES>')
    follow_templates if @is_stale && @events.empty?
  rescue StandardError => e
    # Each probe of oned is an event, and so the next attempt.
    warn "onepod records the granted context files later: #{e.message}" unless e.message == @last_error
    @last_error = e.message
  end

  # The event has the machine's first owner, but a user's SERVICE_ID comes before it.
  def follow_machine(event)
    head = NEW_MACHINE.match(event) or return
    machine = head[:service] ? OnepodApi.info('vm', head[:id]) : OnepodApi.parse(event).elements['VM']
    closed_files(machine).each { |file| OnepodContextFiles.new(machine, @config).claim(file) }
  end

  # A new template may already be deleted or given away. oned always writes an EXTRA, so a single one is not a user's.
  def follow_call(event)
    @is_stale ||= event.match?(/FILES/i) || of_templates.any? || OnepodGrantedFiles.inherited_by_users.any?
    _, extra, other = event.split('<EXTRA>')
    add_template(OnepodApi.parse(extra.rpartition('</EXTRA>').first)) if !other && extra.include?('<FILES>')
  end

  def add_template(template)
    names = OnepodGrantedFiles.named_in(template) - of_templates
    return unless names.any? && OnepodApi.of_administrator?(template)

    OnepodGrantedFiles.record(OnepodGrantedFiles::TEMPLATES, of_templates | names)
  end

  def follow_templates
    templates = OnepodApi.templates_with_files
    follow_inherited(templates)
    follow_granted(templates)
    @is_stale = false
  end

  # Only an administrator's template adds a file, and any template keeps it.
  def follow_granted(templates)
    held = of_templates
    current = templates.flat_map do |template|
      names = OnepodGrantedFiles.named_in(template)
      (names - held).empty? || OnepodApi.of_administrator?(template) ? names : names & held
    end
    pass_to_machines(held - current) { true }
    OnepodGrantedFiles.record(OnepodGrantedFiles::TEMPLATES, current.uniq) unless current.uniq.sort == held.sort
  end

  def follow_inherited(templates)
    OnepodGrantedFiles.inherited_by_users.each do |user, held|
      own = templates.select { |template| template.text('UID') == user }
      gone = held - own.flat_map { |template| OnepodGrantedFiles.named_in(template) }
      pass_to_machines(gone) { |machine, file| machine.text('UID') == user && OnepodContextFiles::FORM.match?(file) }
      OnepodGrantedFiles.record("#{OnepodGrantedFiles::EARLIER_USER}#{user}", held - gone) if gone.any?
    end
  end

  # The block says whether a machine may keep a file.
  def pass_to_machines(names)
    return if OnepodContextFiles.new(nil, @config).closed(names).empty?

    OnepodApi.machines_with_files.each do |machine|
      files = closed_files(machine).select { |file| OnepodGrantedFiles.covers?(names, machine, file) }
      OnepodGrantedFiles.grant(machine, files.select { |file| yield(machine, file) })
    end
  end

  def closed_files(machine)
    OnepodContextFiles.new(machine, @config).closed(OnepodGrantedFiles.named_in(machine))
  end

  def of_templates
    OnepodGrantedFiles.held_by(OnepodGrantedFiles::TEMPLATES)
  end
end

# The hook manager's driver gets all events in their order, whether or not there are hooks.
module OnepodRecordGrants
  def trigger_action(action, _id, *arguments)
    (@onepod_recorder ||= OnepodGrantRecorder.new(@config)).notify(arguments.last) if action == :EXECUTE
    super
  end
end

OnepodWhenDefined.of('HookManagerDriver') { |driver| driver.prepend(OnepodRecordGrants) }
