# SPDX-License-Identifier: MIT
# What libraftctl links, and the programs of this project too. The installed package includes this file.
find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
set(raft_missing "")

# raft_find(NAME library modules...): the target PkgConfig::NAME.
macro(raft_find name library)
    pkg_check_modules(${name} QUIET IMPORTED_TARGET ${ARGN})
    if(NOT ${name}_FOUND)
        list(APPEND raft_missing ${library})
        # The library may be installed, but require a module that is not.
        execute_process(COMMAND ${PKG_CONFIG_EXECUTABLE} --print-errors --short-errors --cflags ${ARGN} OUTPUT_QUIET)
    endif()
endmacro()

raft_find(EVENT libevent libevent_core)
raft_find(JANSSON jansson jansson)
raft_find(SODIUM libsodium libsodium)

# Only inline functions of msgpack-c are used, so nothing links it. Its library has another name in Debian 12 and 13, and
# one package can thus serve both.
if(PROJECT_NAME STREQUAL "raftctl")
    pkg_search_module(MSGPACK QUIET msgpack-c msgpack)
    if(NOT MSGPACK_FOUND)
        list(APPEND raft_missing msgpack-c)
    endif()

    add_library(raft_msgpack INTERFACE)
    foreach(raft_folder IN LISTS MSGPACK_INCLUDE_DIRS) # Debian 13 names a relative one.
        cmake_path(ABSOLUTE_PATH raft_folder BASE_DIRECTORY ${MSGPACK_PREFIX})
        target_include_directories(raft_msgpack SYSTEM INTERFACE ${raft_folder})
    endforeach()
endif()

# Not every system has an lmdb.pc; conda-forge has none.
pkg_check_modules(LMDB QUIET IMPORTED_TARGET lmdb)
if(NOT LMDB_FOUND)
    find_path(LMDB_INCLUDE lmdb.h)
    find_library(LMDB_LIBRARY lmdb)
    if(LMDB_INCLUDE AND LMDB_LIBRARY)
        if(NOT TARGET PkgConfig::LMDB)
            add_library(PkgConfig::LMDB INTERFACE IMPORTED)
            set_target_properties(PkgConfig::LMDB PROPERTIES
                INTERFACE_INCLUDE_DIRECTORIES ${LMDB_INCLUDE} INTERFACE_LINK_LIBRARIES ${LMDB_LIBRARY})
        endif()
    else()
        list(APPEND raft_missing lmdb)
    endif()
endif()

if(CMAKE_PROJECT_NAME STREQUAL "raftctl") # the library needs none of these
    raft_find(YAML libyaml yaml-0.1)
    raft_find(NCURSES ncurses ncursesw)
    raft_find(CURL libcurl libcurl)
    raft_find(PCRE2 PCRE2 libpcre2-8)
    raft_find(NGHTTP2 libnghttp2 libnghttp2)
endif()

if(raft_missing)
    list(JOIN raft_missing ", " raft_missing)
    message(FATAL_ERROR "raftctl needs these libraries with their headers, which pkg-config does not find: "
        "${raft_missing}. On Debian and Ubuntu, bin/setup installs them; raftctl-install(7) has a way for other systems.")
endif()
