# frozen_string_literal: true

# A refusal, whose message is for the user who has sent the attribute.
class OnepodRefusal < StandardError; end

# The values that an attribute may have. The vendor's scripts put attributes into shell commands, often without quotes.
class OnepodForm
  def initialize(pattern, description)
    @pattern = /\A(?:#{pattern})\z/
    @description = description
  end

  def match?(value)
    @pattern.match?(value.to_s.dup.force_encoding('UTF-8').scrub)
  end

  # The message never has the value, which can be a secret or span lines.
  def check(attribute, value)
    raise OnepodRefusal, "#{attribute} must be #{@description}." unless match?(value)
  end

  # Checks the elements at the XPaths of `forms`. A script reads only the first text of the first element that it
  # finds, and oned may read another, so an attribute that is repeated or has parts is refused.
  def self.check_all(root, forms)
    forms.each do |xpath, form|
      root.each_element(xpath) do |element|
        is_single = element.size <= 1 && !element.has_elements? && element.parent.get_elements(element.name).one?
        raise OnepodRefusal, "#{element.name} must have a single value." unless is_single

        form.check(element.name, element.text)
      end
    end
  end

  NUMBER = new(/(-?\d+)? */, 'a number')
  HEXADECIMAL = new(/ *(\h+ *)?/, 'hexadecimal digits')
  NAME = new(/(\w[\w.-]*)? */, 'one word of letters, digits and _.-')
  LOCATION = new(%r{[\w.:/+@=,%~\[\][:^ascii:]-]* *}, 'one word of letters, digits and _.:/+@=,%~[]-')
  BASE64 = new(%r{[A-Za-z0-9+/]*={0,2}\n?}, 'Base64 on one line')
end
