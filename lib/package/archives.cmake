# SPDX-License-Identifier: MIT
# With link-time optimization, an object contains intermediate code that only the same version of the same compiler can
# link. The installed static libraries must contain machine code instead.
if(NOT CMAKE_INTERPROCEDURAL_OPTIMIZATION)
    return()
endif()

get_target_property(library_objects raftctl_library SOURCES)
get_target_property(test_objects raftctl_test SOURCES)
string(REGEX MATCHALL "raft_[a-z]+" archived "${library_objects};${test_objects}")

if(NOT CMAKE_C_COMPILER_ID STREQUAL "GNU")
    set_target_properties(${archived} PROPERTIES INTERPROCEDURAL_OPTIMIZATION OFF)
    return()
endif()

# gcc writes both kinds of code, and the installation removes the intermediate one.
foreach(module ${archived})
    target_compile_options(${module} PRIVATE -ffat-lto-objects)
endforeach()

foreach(library raftctl_library raftctl_test)
    install(CODE "
        set(file [[${CMAKE_INSTALL_LIBDIR}/$<TARGET_FILE_NAME:${library}>]])
        get_filename_component(prefix \"\${CMAKE_INSTALL_PREFIX}/\" ABSOLUTE)
        get_filename_component(file \"\${file}\" ABSOLUTE BASE_DIR \"\${prefix}\")
        execute_process(COMMAND [[${CMAKE_OBJCOPY}]] -R .gnu.lto_* -R .gnu.debuglto_* \"\$ENV{DESTDIR}\${file}\"
            COMMAND_ERROR_IS_FATAL ANY)" COMPONENT development)
endforeach()
