# SPDX-License-Identifier: MIT
# Makes the man pages of man_component and installs them in man_dir. This happens while installing, so a build needs no
# lowdown, and the pages are never older than their sources.
find_program(lowdown lowdown)
if(NOT lowdown)
    message(NOTICE "No man pages for the component ${man_component}: lowdown is not installed. bin/setup installs it.")
    return()
endif()

set(sections 1578)
if(man_component STREQUAL "development")
    set(sections 3)
endif()
if(NOT IS_ABSOLUTE "${man_dir}")
    set(man_dir "${CMAKE_INSTALL_PREFIX}/${man_dir}")
endif()
set(manual "${CMAKE_CURRENT_LIST_DIR}/../../man")
file(GLOB sources "${manual}/*.[${sections}].md")
# Not in the build folder: root would own these files after `sudo cmake --install`.
execute_process(COMMAND mktemp -d OUTPUT_VARIABLE folder OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
execute_process(COMMAND "${manual}/tools/render" "${folder}" ${sources} COMMAND_ERROR_IS_FATAL ANY)
file(GLOB pages "${folder}/*")
foreach(page ${pages})
    string(REGEX MATCH ".$" section "${page}")
    file(INSTALL "${page}" DESTINATION "${man_dir}/man${section}")
endforeach()
file(REMOVE_RECURSE "${folder}")
