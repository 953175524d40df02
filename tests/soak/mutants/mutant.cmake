# SPDX-License-Identifier: MIT
# Builds with one bug (README.md): -DRAFT_MUTANT=ID of the catalogue, or FILE:NUMBER of an automatic
# mutant. Its library gets a mutated copy in place of the file. The tool that makes the copy is built here,
# because all sources must exist before the build.
set(mutants ${CMAKE_CURRENT_LIST_DIR})
set(mutate ${PROJECT_BINARY_DIR}/mutate)
set(mutant_copy ${PROJECT_BINARY_DIR}/mutant.c)
file(GLOB mutate_sources ${mutants}/*.c ${PROJECT_SOURCE_DIR}/lib/library/base/*.c)
if(NOT EXISTS ${mutate})
    execute_process(COMMAND ${CMAKE_C_COMPILER} -std=c23 -O1 -D_GNU_SOURCE
        -I ${PROJECT_SOURCE_DIR}/lib/library -o ${mutate} ${mutate_sources} COMMAND_ERROR_IS_FATAL ANY)
endif()
if(RAFT_MUTANT MATCHES "^(.+):([0-9]+)$")
    set(mutant_file ${CMAKE_MATCH_1})
    set(mutate_command auto ${mutant_file} ${CMAKE_MATCH_2})
else()
    execute_process(COMMAND ${mutate} show ${mutants}/catalogue ${RAFT_MUTANT} file
        OUTPUT_VARIABLE mutant_file OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
    if(NOT mutant_file)
        message(FATAL_ERROR "our design cannot express ${RAFT_MUTANT}: see tests/soak/mutants/catalogue")
    endif()
    set(mutate_command apply ${mutants}/catalogue ${RAFT_MUTANT} .)
endif()
execute_process(COMMAND ${mutate} ${mutate_command} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
    OUTPUT_FILE ${mutant_copy} ERROR_VARIABLE mutant_said COMMAND_ERROR_IS_FATAL ANY)
message(STATUS "mutant ${RAFT_MUTANT} in ${mutant_file} ${mutant_said}")
string(REGEX REPLACE "^lib/[a-z]+/([a-z]+)/.*" "raft_\\1" library ${mutant_file})
string(REGEX REPLACE "^cmd/([a-z]+)/.*" "\\1_parts" library ${library})
get_target_property(sources ${library} SOURCES)
list(REMOVE_ITEM sources ${PROJECT_SOURCE_DIR}/${mutant_file})
set_target_properties(${library} PROPERTIES SOURCES "${sources};${mutant_copy}")
set_source_files_properties(${mutant_copy} PROPERTIES COMPILE_OPTIONS "-w;-Wno-error")
