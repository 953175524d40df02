# SPDX-License-Identifier: MIT
# With RAFT_STATIC, the programs load no library. bin/tarball sets it, and provides a libcurl that can be linked this way.

# Every build defines this target, so that the linters find its source.
add_library(name_service OBJECT EXCLUDE_FROM_ALL lib/package/static/name_service.c)
target_link_libraries(name_service PRIVATE raft_flags)

if(NOT RAFT_STATIC)
    return()
endif()

# The maps tell bin/tarball whose licences it must include.
foreach(program raftctl raftnode raftadapter raftserver)
    target_link_libraries(${program} PRIVATE name_service)
    target_link_options(${program} PRIVATE -static-pie LINKER:-Map=${program}.map)
endforeach()

set_target_properties(raftctl_library raftctl_node raftctl_test PROPERTIES EXCLUDE_FROM_ALL ON)
