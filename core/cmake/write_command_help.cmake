# SPDX-License-Identifier: Apache-2.0
#
# cmake -D PARLEY=COMMAND -D OUTPUT=FOLDER -P write_command_help.cmake
#
# Has the command write its manual pages and completion scripts, laid out as below PREFIX/share.
cmake_minimum_required(VERSION 4.4)

file(REMOVE_RECURSE ${OUTPUT})
file(MAKE_DIRECTORY ${OUTPUT}/man/man1)
execute_process(COMMAND ${PARLEY} __manual ${OUTPUT}/man/man1 COMMAND_ERROR_IS_FATAL ANY)
file(WRITE ${OUTPUT}/man/man1/parley_node.1 ".so man1/parley.1\n")

function(write_completion shell file)
  execute_process(COMMAND ${PARLEY} completion ${shell} OUTPUT_VARIABLE script
    COMMAND_ERROR_IS_FATAL ANY)
  file(WRITE ${OUTPUT}/${file} "${script}")
endfunction()
write_completion(bash bash-completion/completions/parley)
write_completion(zsh zsh/site-functions/_parley)
write_completion(fish fish/vendor_completions.d/parley.fish)
