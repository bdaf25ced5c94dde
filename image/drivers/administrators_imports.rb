# frozen_string_literal: true

# oned asks for the size of an image before the image has an owner. While such a call is an administrator's, the filter
# of the API keeps the call's template in a file.
module OnepodAdministratorsImports
  FOLDER = '/run/onepod/imports'

  # The template is in OpenNebula's syntax or in XML.
  def self.include?(path)
    value = /[="\s>\[]#{Regexp.union(path, path.encode(xml: :text))}(["\s<\]]|\z)/
    Dir.glob("#{FOLDER}/*").any? do |file|
      value.match?(File.read(file, encoding: 'UTF-8').scrub)
    rescue Errno::ENOENT
      # That call has ended.
      false
    end
  end
end
