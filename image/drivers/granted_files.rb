# frozen_string_literal: true

require_relative 'api'
require_relative 'forms'

# The context files that an administrator has given to a virtual machine. A grant is recorded, because the machine must
# still boot after its template has changed.
module OnepodGrantedFiles
  # Each start copies the database's grants here (context_grants.rs). A line has the id of a machine and files.
  COPY = '/run/onepod/context-grants'
  VARIABLE = /\$\{?\w+(?:\[[^\]]*\])?\}?/.freeze
  # A tenant may choose a variable's value, which therefore stays within one folder.
  VALUE = '\w[\w.@+=,%-]*'

  # Whether the file is granted, which is then recorded.
  def self.claim(machine, file)
    id = machine.text('ID')
    granted = File.binread(COPY).scan(/^#{id} (.*)/).join(' ').split
    return true if granted.include?(file.b)
    return false unless named_by_administrator?(machine, file)

    record(id, [*granted, file.b].uniq.join(' '))
    true
  end

  def self.record(id, files)
    body = "<FILES><![CDATA[#{files}]]></FILES>".unpack1('H*')
    OnepodApi.sql("REPLACE INTO system_attributes VALUES ('ONEPOD_GRANTS_#{id}', CAST(X'#{body}' AS CHAR))")
    File.binwrite(COPY, "#{id} #{files}\n", mode: 'a')
  rescue StandardError => e
    # A quiesced oned refuses SQL, but lets the machine finish its boot.
    warn "onepod records the context files of the virtual machine #{id} at its next boot: #{e.message}"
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
