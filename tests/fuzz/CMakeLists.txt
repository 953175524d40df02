# SPDX-License-Identifier: MIT
# Fuzz targets. Each target is fuzz_NAME.c, with NAME_*.c if such files exist, and has its seeds in
# corpus/NAME. By default it is a unit test that runs the seeds. In a build with clang and
# -DRAFT_FUZZ=ON, libFuzzer starts from the seeds, and ctest -L fuzz runs each target for
# RAFT_FUZZ_SECONDS. bin/soak fuzz runs them for hours.
set(RAFT_FUZZ_SECONDS 2 CACHE STRING "How long ctest lets each fuzz target search")

file(GLOB programs CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz_*.c)
add_custom_target(fuzzers)
foreach(source ${programs})
    get_filename_component(name ${source} NAME_WE)
    string(REPLACE "fuzz_" "" short ${name})
    file(GLOB parts CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${short}_*.c)
    set(corpus ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${short})
    if(RAFT_FUZZ)
        add_executable(${name} ${source} ${parts})
        target_link_options(${name} PRIVATE -fsanitize=fuzzer)
        # Not raft_all: these modules and what they need are little more than half of the code.
        target_link_libraries(${name} PRIVATE raft_story raft_supervisor raft_recording raft_probe raft_etcd raft_traffic raft_virtual)
        add_dependencies(fuzzers ${name})
        # libFuzzer stores new inputs in the first directory.
        set(found ${PROJECT_BINARY_DIR}/found/${short})
        file(MAKE_DIRECTORY ${found})
        raft_test(fuzz/${short} fuzz ${name} -max_total_time=${RAFT_FUZZ_SECONDS} -seed=1 -timeout=20
            -rss_limit_mb=2048 -max_len=4096 -artifact_prefix=${found}/ -verbosity=0 ${found} ${corpus})
    else()
        add_executable(${name} ${source} ${parts} ${CMAKE_CURRENT_SOURCE_DIR}/replay.c)
        raft_test(fuzz/${name} unit ${name} ${corpus})
        target_link_libraries(${name} PRIVATE raft_all)
    endif()
endforeach()
if(RAFT_FUZZ)
    set(top ${PROJECT_SOURCE_DIR}/cmd/raftctl/watch/top)
    target_sources(fuzz_keyboard PRIVATE ${top}/keyboard.c ${top}/keys.c)
    target_include_directories(fuzz_keyboard PRIVATE ${wings})
    target_include_directories(fuzz_traffic PRIVATE ${PROJECT_BINARY_DIR}) # checkout.h
endif()
