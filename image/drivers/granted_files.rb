# frozen_string_literal: true

require_relative 'api'
require_relative 'forms'

# The context files that an administrator has given to a virtual machine. A grant is recorded, because the machine must
# still boot after its template has changed.
module OnepodGrantedFiles
  # Each line has the id of a machine and one file. The record is shared, saved and lost together with the contexts,
  # which oned also writes for a machine that is then refused.
  RECORD = '/var/lib/one/vms/.context-files'
  CONTEXTS = '/var/lib/one/vms/*/context.sh'
  VARIABLE = /\$\{?\w+(?:\[[^\]]*\])?\}?/.freeze
  # A tenant may choose a variable's value, which therefore stays within one folder.
  VALUE = '\w[\w.@+=,%-]*'

  # Machines from before the first check keep the files with which they last booted.
  def self.start_record
    return if File.exist?(RECORD)

    lines = Dir[CONTEXTS].flat_map { |context| lines_of(context) }
    File.binwrite("#{RECORD}.#{Process.pid}", lines.join, perm: 0o600)
    File.rename("#{RECORD}.#{Process.pid}", RECORD)
  rescue SystemCallError => e
    warn "onepod cannot record the context files of the existing virtual machines: #{e.message}"
  end

  # Whether the file is granted, which is then recorded.
  def self.claim(machine, file)
    entry = line(machine.text('ID'), file)
    return true if File.exist?(RECORD) && File.binread(RECORD).lines.include?(entry)
    return false unless named_by_administrator?(machine, file)

    File.binwrite(RECORD, entry, mode: 'a', perm: 0o600)
    true
  end

  def self.lines_of(context)
    files = File.binread(context)[/^FILES='([^']*)'/, 1].to_s.split
    files.map { |file| line(File.basename(File.dirname(context)), file) }
  end

  def self.line(id, file)
    "#{id} ".b << file.b << "\n"
  end

  # Any template counts, because a tenant's copy does not name its original.
  def self.named_by_administrator?(machine, file)
    [machine, *OnepodApi.templates].any? do |object|
      words = object.text('TEMPLATE/CONTEXT/FILES').to_s.split
      words.any? { |word| form_of(word, machine).match?(file) } && OnepodApi.of_administrator?(object)
    end
  end

  def self.form_of(word, machine)
    word = word.gsub(/\$\{?([UG](?:ID|NAME))\b\}?/) { machine.text(Regexp.last_match(1)).to_s.delete('$/') }
    parts = word.start_with?('$') ? [word] : word.split(VARIABLE, -1)
    OnepodForm.new(parts.map { |part| Regexp.escape(part) }.join(VALUE), word)
  end
end
