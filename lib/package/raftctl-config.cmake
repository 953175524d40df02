# SPDX-License-Identifier: MIT
# find_package(raftctl) defines the targets raftctl::node and raftctl::raftctl. With COMPONENTS node the libraries
# that only the second one needs are not looked for.
include(${CMAKE_CURRENT_LIST_DIR}/raftctl-targets.cmake)
get_target_property(raftctl_type raftctl::raftctl TYPE)
if(raftctl_type STREQUAL "STATIC_LIBRARY" AND NOT raftctl_FIND_COMPONENTS STREQUAL "node")
    include(${CMAKE_CURRENT_LIST_DIR}/dependencies.cmake)
endif()
