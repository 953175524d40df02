# SPDX-License-Identifier: MIT
# The rules of the style. They read the symbols of the libraries, which sanitizers change.
if(RAFT_SANITIZE OR RAFT_FUZZ)
    return()
endif()

# What some rules read of the build; the others need only its list of compile commands.
set(commands_reads $<TARGET_FILE:raftctl>)
set(purity_reads $<TARGET_FILE:raft_raft>)
set(symbols_reads $<TARGET_FILE:raftctl> $<TARGET_FILE:raftnode> $<TARGET_FILE:raftadapter> $<TARGET_FILE:raftserver>)
foreach(module ${modules})
    list(APPEND symbols_reads $<TARGET_FILE:${module}>)
endforeach()

# These rules only run a slow linter, so their own tests are skipped while nothing has changed.
foreach(name go javascript python recipes)
    set(${name}_marks ${PROJECT_BINARY_DIR})
endforeach()

# The rules need particular versions of the linters, so ctest runs them only with `-C house`.
file(GLOB rules CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/rules/*.sh)
foreach(rule ${rules})
    get_filename_component(name ${rule} NAME_WE)
    add_test(NAME house/${name} COMMAND ${rule} ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR} CONFIGURATIONS house)
    add_test(NAME house/${name}-can-fail CONFIGURATIONS house COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/can-fail ${name} ${${name}_marks})
    set_tests_properties(house/${name} house/${name}-can-fail PROPERTIES LABELS house TIMEOUT 2400)
    set_tests_properties(house/${name} PROPERTIES REQUIRED_FILES "${${name}_reads}")
endforeach()
