# frozen_string_literal: true

require_relative 'forms'
require_relative 'granted_files'
require_relative 'protected_paths'

# The files for the context CD of a virtual machine. oned's own checks cover only some of the ways into that list, so a
# file counts as a tenant's choice unless an administrator has granted it.
class OnepodContextFiles
  PATH = %r{(?!-)[\w./+@=,%[:^ascii:]-]+(\*[\w.*-]*)?}.freeze
  # oned appends the name of an image to its file, and that is its name on the CD.
  NAME = /(?!\.+'?\z)[\w.+@=,%~!^()\[\][:^ascii:]-]+/.freeze
  FORM = OnepodForm.new(%r{https?://(?!.*/\.\.)[\w.:/+@=,%~?\[\]-]+|#{PATH}(:#{NAME}|:'#{NAME}')?},
                        'named with letters, digits and _.+@=,%- only. Rename the file or its image')

  # `config` is oned's configuration as the driver has read it.
  def initialize(machine, config)
    @machine = machine
    @datastores = OnepodProtectedPaths.datastores(config)
    @safe_dirs = config['CONTEXT_SAFE_DIRS'].to_s.b.split
  end

  # Raises an OnepodRefusal.
  def check(files)
    refused = closed(files).find { |file| !claim(file) }
    raise refusal(refused) if refused
  end

  # A tenant may have chosen an inherited file, so its name must be well-formed.
  def claim(file)
    OnepodGrantedFiles.claim(@machine, file) || (FORM.match?(file) && OnepodGrantedFiles.inherit(@machine, file))
  end

  # The files that need a grant.
  def closed(files)
    files.select { |file| refusal(file) }
  end

  private

  def refusal(file)
    FORM.check('Each file of CONTEXT/FILES and FILES_DS', file)
    path = file.b[/[^:]*/]
    place = closed_place(path.include?('*') ? File.dirname(path) : path) or return
    OnepodRefusal.new("CONTEXT/FILES cannot use #{place}. An administrator can allow it in CONTEXT_SAFE_DIRS.")
  rescue OnepodRefusal => e
    e
  end

  def closed_place(path)
    real = OnepodProtectedPaths.real(path)
    return if real && (open?(real) || image?(real))

    OnepodProtectedPaths.closed_tree(path, []) || (@datastores if real && among_disks?(real))
  end

  # Templates commonly take oneadmin's public key from the volume.
  def open?(path)
    own = %w[context.sh token.txt].map { |name| "/var/lib/one/vms/#{@machine&.text('ID')}/#{name}".b }
    own.any? { |file| OnepodProtectedPaths.real(file) == path } || path.start_with?(*@safe_dirs) ||
      (path.end_with?('.pub') && File.file?(path))
  end

  # The files of images are directly in a datastore's folder, and the disks of guests are further down.
  def image?(path)
    File.file?(path) && File.dirname(path, 2) == OnepodProtectedPaths.real(@datastores)
  end

  def among_disks?(path)
    root = OnepodProtectedPaths.real(@datastores) or return false
    OnepodProtectedPaths.within?(root, path) || OnepodProtectedPaths.within?(path, root)
  end
end
