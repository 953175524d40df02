# SPDX-License-Identifier: MIT
# What `cmake --install`, `uninstall` and the Debian packages handle. The component "node" is the shared
# library behind raftctl_node.h, and "development" is what building such programs needs.
include(GNUInstallDirs)
set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME raftctl)
set(CPACK_PRE_BUILD_SCRIPTS ${CMAKE_CURRENT_LIST_DIR}/permissions.cmake)
set(config_dir ${CMAKE_INSTALL_LIBDIR}/cmake/raftctl)

install(TARGETS raftctl raftnode raftadapter raftserver RUNTIME)
if(TARGET raftshim)
    install(TARGETS raftshim RUNTIME)
endif()
install(FILES clusters/testing/load.bash clusters/testing/raftctl.bash clusters/testing/scope.bash
    clusters/testing/raftctl_pytest.py
    DESTINATION ${CMAKE_INSTALL_DATADIR}/raftctl)
# `bats_load_library raftctl` looks in /usr/lib/bats.
file(RELATIVE_PATH to_data ${CMAKE_INSTALL_PREFIX}/lib/bats/raftctl ${CMAKE_INSTALL_FULL_DATADIR})
file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/bats/load.bash @ONLY CONTENT [[
source "${BASH_SOURCE[0]%/*}/@to_data@/raftctl/load.bash"
]])
install(FILES ${PROJECT_BINARY_DIR}/bats/load.bash DESTINATION lib/bats/raftctl)
install(FILES lib/library/server/grafana.json DESTINATION ${CMAKE_INSTALL_DATADIR}/raftctl)
# For `up --lab`, which looks in ../share beside its own folder. Small systems install nothing in the folder doc.
install(DIRECTORY clusters/own/labrpc/ DESTINATION ${CMAKE_INSTALL_DATADIR}/raftctl/lab)
install(DIRECTORY clusters/exercises clusters/recipes DESTINATION ${CMAKE_INSTALL_DATADIR}/raftctl) # for `lab` and `up --like`
include(${CMAKE_CURRENT_LIST_DIR}/manual.cmake)
install(FILES CHANGELOG.md DESTINATION ${CMAKE_INSTALL_DOCDIR})
install(FILES LICENSE DESTINATION ${CMAKE_INSTALL_DOCDIR} RENAME copyright)
install(FILES LICENSE DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/libraftctl-dev RENAME copyright COMPONENT development)
install(FILES LICENSE DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/libraftctl-node2 RENAME copyright COMPONENT node)
install(DIRECTORY clusters/embed/ DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/libraftctl-dev/examples COMPONENT development
    PATTERN ".*" EXCLUDE PATTERN __pycache__ EXCLUDE)
# The examples keep the folders of the sources, so the manual's commands and the scripts work in both.
install(DIRECTORY clusters DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples
    FILES_MATCHING PATTERN "*.yaml" PATTERN "*.json" PATTERN "*.py" PATTERN "*.go" PATTERN "go.mod" PATTERN "*.sh"
    REGEX "/clusters/(embed|exercises|recipes|testing)$" EXCLUDE)
install(FILES clusters/testing/app.bats clusters/testing/app.py clusters/testing/example.bats clusters/testing/operations.bats
    clusters/testing/lease.bats clusters/testing/lease.py clusters/testing/lease.yaml clusters/testing/patroni.bats
    clusters/testing/keepalive.bats clusters/testing/lease-tls.yaml clusters/testing/retry_test.go
    DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples/clusters/testing)
install(FILES clusters/README.md DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples/clusters)
install(FILES clusters/course/README.md DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples/clusters/course)
install(DIRECTORY tests/cli/scripts DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples/tests/cli
    FILES_MATCHING PATTERN "*.raft" PATTERN "*.yaml")
install(DIRECTORY tests/stories DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples/tests
    FILES_MATCHING PATTERN "*.yaml" PATTERN "*.story" PATTERN recordings EXCLUDE)
foreach(component raftctl development)
    install(CODE "set(man_component ${component})\nset(man_dir [[${CMAKE_INSTALL_MANDIR}]])" COMPONENT ${component})
    install(SCRIPT lib/package/man.cmake COMPONENT ${component})
endforeach()

# completion(SHELL FOLDER NAME): the program prints the completion from its own tables.
function(completion shell folder name)
    set(file ${PROJECT_BINARY_DIR}/completion/${name})
    add_custom_command(OUTPUT ${file} COMMAND raftctl completion ${shell} > ${file} DEPENDS raftctl VERBATIM)
    add_custom_target(completion_${shell} ALL DEPENDS ${file})
    install(FILES ${file} DESTINATION ${CMAKE_INSTALL_DATADIR}/${folder})
endfunction()
file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/completion)
completion(bash bash-completion/completions raftctl)
completion(zsh zsh/site-functions _raftctl)
install(FILES ${PROJECT_BINARY_DIR}/completion/_raftctl # Debian's zsh looks here for packages
    DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions)
completion(fish fish/vendor_completions.d raftctl.fish)

# The schema for editors also comes from the program's tables. `config --schema` finds it in the build folder too.
set(schema ${PROJECT_BINARY_DIR}/share/raftctl/cluster.schema.json)
add_custom_command(OUTPUT ${schema} COMMAND raftctl config --schema --json > ${schema} DEPENDS raftctl VERBATIM)
add_custom_target(schema ALL DEPENDS ${schema})
install(FILES ${schema} DESTINATION ${CMAKE_INSTALL_DATADIR}/raftctl)

# The manual tells users to look for the schema of the JSON output beside it, so the build folder gets a copy.
configure_file(man/output.schema.json ${PROJECT_BINARY_DIR}/share/raftctl/output.schema.json COPYONLY)
install(FILES man/output.schema.json DESTINATION ${CMAKE_INSTALL_DATADIR}/raftctl)

install(TARGETS raftctl_library raftctl_test EXPORT raftctl-targets
    ARCHIVE COMPONENT development LIBRARY COMPONENT development)
include(${CMAKE_CURRENT_LIST_DIR}/archives.cmake)
install(TARGETS raftctl_node EXPORT raftctl-targets LIBRARY COMPONENT node NAMELINK_COMPONENT development)
install(FILES ${PROJECT_BINARY_DIR}/raftctl.h ${PROJECT_BINARY_DIR}/raftctl_test.h lib/library/embed/raftctl_node.h
    DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/raftctl COMPONENT development)
foreach(header ${published} ${published_for_tests})
    get_filename_component(folder ${header} DIRECTORY)
    file(GLOB source ${PROJECT_SOURCE_DIR}/lib/*/${header})
    install(FILES ${source} DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/raftctl/${folder} COMPONENT development)
endforeach()

include(CMakePackageConfigHelpers)
write_basic_package_version_file(${PROJECT_BINARY_DIR}/raftctl-config-version.cmake COMPATIBILITY SameMinorVersion)
install(FILES lib/package/raftctl-config.cmake lib/package/dependencies.cmake ${PROJECT_BINARY_DIR}/raftctl-config-version.cmake
    DESTINATION ${config_dir} COMPONENT development)
install(EXPORT raftctl-targets NAMESPACE raftctl:: DESTINATION ${config_dir} COMPONENT development)

# A program that links the archive links its dependencies too; a shared library brings them itself.
set(requires Requires)
if(BUILD_SHARED_LIBS)
    set(requires Requires.private)
endif()
set(lmdb_module lmdb)
if(NOT LMDB_FOUND) # it has no lmdb.pc
    set(lmdb_module "")
    set(lmdb_library " -llmdb")
endif()
file(RELATIVE_PATH to_prefix ${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig ${CMAKE_INSTALL_PREFIX})
string(REGEX REPLACE "/$" "" to_prefix "${to_prefix}")
configure_file(lib/package/raftctl.pc.in ${PROJECT_BINARY_DIR}/raftctl.pc @ONLY)
configure_file(lib/package/raftctl-test.pc.in ${PROJECT_BINARY_DIR}/raftctl-test.pc @ONLY)
configure_file(lib/package/raftctl-node.pc.in ${PROJECT_BINARY_DIR}/raftctl-node.pc @ONLY)
install(FILES ${PROJECT_BINARY_DIR}/raftctl.pc ${PROJECT_BINARY_DIR}/raftctl-test.pc ${PROJECT_BINARY_DIR}/raftctl-node.pc
    DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT development)

add_custom_target(uninstall COMMAND ${CMAKE_COMMAND} -P ${PROJECT_SOURCE_DIR}/lib/package/uninstall.cmake
    WORKING_DIRECTORY ${PROJECT_BINARY_DIR} VERBATIM)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_CONTACT "The raftctl authors <raftctl@localhost>")
set(CPACK_COMPONENTS_ALL raftctl node development)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_RAFTCTL_PACKAGE_NAME raftctl)
set(CPACK_DEBIAN_RAFTCTL_PACKAGE_SECTION net)
# dpkg-shlibdeps finds out which packages of this release have the libraries. CPack would leave them out without it.
set(CPACK_DEBIAN_RAFTCTL_PACKAGE_SHLIBDEPS ON)
set(CPACK_PROJECT_CONFIG_FILE ${PROJECT_BINARY_DIR}/package.cmake)
file(WRITE ${CPACK_PROJECT_CONFIG_FILE} [[
find_program(SHLIBDEPS_EXECUTABLE dpkg-shlibdeps)
if(CPACK_GENERATOR STREQUAL DEB AND NOT SHLIBDEPS_EXECUTABLE)
    message(FATAL_ERROR "A Debian package needs dpkg-shlibdeps of the package dpkg-dev: bin/setup installs it")
endif()
]])
set(CPACK_COMPONENT_NODE_DESCRIPTION "A Raft node inside a program: the shared library")
set(CPACK_DEBIAN_NODE_PACKAGE_NAME libraftctl-node2) # named after the soname
set(CPACK_DEBIAN_NODE_PACKAGE_SECTION libs)
set(CPACK_DEBIAN_NODE_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_GENERATE_SHLIBS ON) # so that packages of programs get the dependency
set(CPACK_DEBIAN_PACKAGE_GENERATE_SHLIBS_POLICY ">=")
set(CPACK_COMPONENT_DEVELOPMENT_DESCRIPTION "libraftctl, to embed a Raft node in a program")
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_NAME libraftctl-dev)
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_DEPENDS "libevent-dev, libjansson-dev, liblmdb-dev, \
libsodium-dev, pkg-config, libraftctl-node2 (= ${PROJECT_VERSION})")
include(CPack)
