/* SPDX-License-Identifier: MIT
 *
 * Restricts the lookups of a static program to the services that are built into glibc.
 *
 * For any other service in /etc/nsswitch.conf, such as systemd or LDAP, glibc would load a module
 * of the host. That module was built for another glibc, and can crash the program.
 */
#include <nss.h>

[[gnu::constructor]] static void use_built_in_services(void)
{
    __nss_configure_lookup("passwd", "files");
    __nss_configure_lookup("group", "files");
    __nss_configure_lookup("protocols", "files");
    __nss_configure_lookup("services", "files");
    __nss_configure_lookup("hosts", "files dns");
}
