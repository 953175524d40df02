# SPDX-License-Identifier: MIT
# Options that build the product in another way, for tests and measurements: with sanitizers, a fuzzer, counters of
# coverage, a profile, or a planted bug.
option(RAFT_SANITIZE "Build with AddressSanitizer and UndefinedBehaviorSanitizer" OFF)
option(RAFT_THREADS "Build with ThreadSanitizer, which finds races" OFF)
option(RAFT_FUZZ "Let libFuzzer drive the fuzz targets, with both sanitizers (clang only)" OFF)
option(RAFT_COVERAGE "Count what runs of the core, without its asserts (gcc only)" OFF)
set(RAFT_PROFILE "" CACHE STRING "gcc: make a profile of what runs, or use it (tests/bench/build.bash)")
set(RAFT_MUTANT "" CACHE STRING "Build with this bug of tests/soak/mutants/catalogue; empty = none")

if(RAFT_SANITIZE OR RAFT_FUZZ)
    set(sanitizers -fsanitize=address,undefined)
elseif(RAFT_THREADS)
    set(sanitizers -fsanitize=thread)
    target_compile_options(raft_flags INTERFACE $<$<C_COMPILER_ID:GNU>:-Wno-tsan>) # it does not see fences (shm/record.c)
endif()
if(sanitizers)
    target_compile_options(raft_flags INTERFACE ${sanitizers} -fno-sanitize-recover=all)
    target_link_options(raft_flags INTERFACE ${sanitizers})
    target_link_options(raftctl_library PUBLIC ${sanitizers})
    target_link_options(raftctl_node PUBLIC ${sanitizers})
endif()

if(RAFT_SANITIZE)
    # The tests start these programs thousands of times, and relocating the sanitizers' tables makes each start slower.
    foreach(program raftctl raftnode raftadapter raftserver)
        target_link_options(${program} PRIVATE -no-pie)
    endforeach()
endif()

if(RAFT_FUZZ)
    if(NOT CMAKE_C_COMPILER_ID MATCHES "Clang")
        message(FATAL_ERROR "RAFT_FUZZ needs clang: configure with -DCMAKE_C_COMPILER=clang-22")
    endif()
    target_compile_options(raft_flags INTERFACE -fsanitize=fuzzer-no-link)
    # Watching comparisons finds magic words in bytes that are parsed. Here are none, and it would
    # take a third of the time.
    foreach(module base raft log serializer faults node history check sim story)
        target_compile_options(raft_${module} PRIVATE -fno-sanitize-coverage=trace-cmp)
    endforeach()
endif()

if(RAFT_COVERAGE)
    # Each condition stays a branch of its own, in the order in which it is written.
    target_compile_options(raft_raft PRIVATE --coverage -O0 --param=logical-op-non-short-circuit=0)
    target_compile_definitions(raft_raft PRIVATE RAFT_ASSERTS_OFF)
    target_link_options(raft_raft PUBLIC --coverage)
    target_link_options(raftctl_library PUBLIC --coverage)
endif()

if(RAFT_PROFILE AND CMAKE_C_COMPILER_ID STREQUAL "GNU")
    set(profile_make -fprofile-generate)
    set(profile_use -fprofile-use -fprofile-partial-training -Wno-missing-profile -Wno-coverage-mismatch)
    target_compile_options(raft_flags INTERFACE ${profile_${RAFT_PROFILE}})
    target_link_options(raft_flags INTERFACE ${profile_${RAFT_PROFILE}})
endif()

if(RAFT_MUTANT)
    include(tests/soak/mutants/mutant.cmake)
endif()
