# frozen_string_literal: true

require_relative 'helper'
require_relative '../ruby/bytecode'

# The stored bytecode differs from its source here, so that the result shows which of the two Ruby has loaded.
class BytecodeTest < PodTest
  SOURCE = 'throw :loaded, :source'

  def setup
    super
    replace(OnepodBytecode, :DIRECTORY, "#{@pod}/cache")
    @file = write('driver.rb', SOURCE)
    bytecode = RubyVM::InstructionSequence.compile('throw :loaded, :bytecode').to_binary
    @entry = write("cache#{@file}", OnepodBytecode.pack(SOURCE, bytecode))
  end

  def test_an_unchanged_file_is_not_compiled
    assert_equal :bytecode, loaded
  end

  def test_a_changed_file_of_the_same_size_is_compiled
    File.write(@file, SOURCE.sub('source', 'edited'))

    assert_equal :edited, loaded
  end

  def test_a_damaged_entry_is_ignored
    File.truncate(@entry, 40)

    assert_equal :source, loaded
  end

  private

  def loaded
    catch(:loaded) { load @file }
  end
end
