# frozen_string_literal: true

require_relative 'api'
require_relative 'forms'

# The context files that an administrator has given to virtual machines and to templates. A grant is recorded, because
# a machine must still boot after its template or its owner has changed.
module OnepodGrantedFiles
  # Each start copies the database's grants here (context_grants.rs). A line has a holder and its files.
  COPY = '/run/onepod/context-grants'
  # One holder stands for all templates, because a tenant's copy does not name its original. Machines have their ids.
  TEMPLATES = 'TEMPLATES'
  # With a user's id, it holds what this user's templates named before there were grants.
  EARLIER_USER = 'EARLIER_USER_'
  VARIABLE = /\$\{?\w+(?:\[[^\]]*\])?\}?/.freeze
  # A tenant may choose a variable's value, which therefore stays within one folder.
  VALUE = '\w[\w.@+=,%-]*'

  class << self
    # Whether the file is granted, which is then recorded.
    def claim(machine, file)
      # A file moves from the templates to their machines, so this order of reading cannot miss it.
      of_templates = held_by(TEMPLATES)
      return true if held_by(machine.text('ID')).include?(utf8(file))
      return false unless covers?(of_templates, machine, file) || named_by_administrator?(machine, file)

      try_to_grant(machine, file)
      true
    end

    # Whether the machine, or a template that its owner may use, has named the file since before there were grants.
    def inherit(machine, file)
      return true if held_by("EARLIER_VM_#{machine.text('ID')}").include?(utf8(file))
      return false unless OnepodApi.templates_with_files.any? { |template| hands_down?(template, machine, file) }

      try_to_grant(machine, file)
      true
    end

    def grant(machine, files)
      held = held_by(machine.text('ID'))
      record(machine.text('ID'), held | files) unless (files - held).empty?
    end

    def held_by(holder)
      utf8(File.binread(COPY)).scan(/^#{holder} (.*)/).last.to_a.join.split
    end

    # The files that templates still inherit, by the ids of their owners.
    def inherited_by_users
      latest = utf8(File.binread(COPY)).scan(/^#{EARLIER_USER}(\d+) (.*)/).to_h
      latest.transform_values(&:split).reject { |_, files| files.empty? }
    end

    def record(holder, files)
      body = "<FILES><![CDATA[#{files.join(' ')}]]></FILES>".unpack1('H*')
      OnepodApi.sql("REPLACE INTO system_attributes VALUES ('ONEPOD_GRANTS_#{holder}', CAST(X'#{body}' AS CHAR))")
      File.binwrite(COPY, "#{holder} #{files.join(' ')}\n", mode: 'a')
    end

    def named_in(object)
      object.text('TEMPLATE/CONTEXT/FILES').to_s.split
    end

    # Whether one of a template's names, which can have variables, stands for this file of the machine.
    def covers?(names, machine, file)
      names.any? { |name| form_of(name, machine).match?(file) }
    end

    private

    def try_to_grant(machine, file)
      grant(machine, [utf8(file)])
    rescue StandardError => e
      # A quiesced oned refuses SQL, but lets the machine finish its boot.
      warn "onepod records the context files of the virtual machine #{machine.text('ID')} later: #{e.message}"
    end

    def named_by_administrator?(machine, file)
      gives = ->(object) { covers?(named_in(object), machine, file) && OnepodApi.of_administrator?(object) }
      gives.call(machine) || OnepodApi.templates_with_files.any?(gives)
    end

    def hands_down?(template, machine, file)
      names = named_in(template) & held_by("#{EARLIER_USER}#{template.text('UID')}")
      covers?(names, machine, file) && OnepodApi.may_use?(machine.text('UID'), template)
    end

    def form_of(name, machine)
      name = name.gsub(/\$\{?([UG](?:ID|NAME))\b\}?/) { machine.text(Regexp.last_match(1)).to_s.delete('$/') }
      parts = name.start_with?('$') ? [name] : name.split(VARIABLE, -1)
      OnepodForm.new(parts.map { |part| Regexp.escape(part) }.join(VALUE), name)
    end

    def utf8(text)
      text.dup.force_encoding('UTF-8').scrub
    end
  end
end
