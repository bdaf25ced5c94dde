# frozen_string_literal: true

require 'open3'

# The part of check_guards.rb that runs a driver or a command, and ends the build unless the answer has certain words.
module OnepodCheckAnswers
  # Long enough for a build under emulation.
  TIMEOUT_SECONDS = 300

  private

  def program(driver)
    "/usr/lib/one/mads/#{driver}.rb"
  end

  def ask(guard, words, driver, request, *arguments)
    IO.popen(['timeout', TIMEOUT_SECONDS.to_s, 'ruby', program(driver), *arguments], 'r+') do |pipe|
      pipe.puts('INIT')
      pipe.puts(request) if pipe.gets
      judge(guard, words, pipe.each_line.find { |line| line.start_with?(request[/\S+/]) }.to_s)
    end
  end

  def expect(guard, words, *command)
    judge(guard, words, Open3.capture2e('timeout', TIMEOUT_SECONDS.to_s, *command).first)
  end

  def judge(guard, words, answer)
    return if answer.include?(words)

    abort "#{guard} does not attach to this release of OpenNebula, and must be adapted. The answer was: #{answer}"
  end
end
