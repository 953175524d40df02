/* SPDX-License-Identifier: MIT
 *
 * export kubernetes: writes a StatefulSet whose pod NAME-1 is node n1.
 *
 * kustomization.yaml makes the secret from cluster.json and the key, so the other files can be
 * public. A node counts as ready even without a majority, and its name resolves before it is
 * ready. Only a script updates the pods (OnDelete), because a StatefulSet would not update
 * the leader last.
 *
 * Host names are absolute, with a final dot: else a resolver would look up a missing pod
 * shop-2.shop in the public domain .shop. So the files are for one namespace. A host name contains
 * the name of the set twice, so a long name is shortened there.
 */
#include <string.h>

#include "base/hash.h"
#include "comms/endpoint.h"
#include "export/export.h"

enum { USER = 10000 }; /* the user id of the nodes; any number but 0 */

struct names {
    const char *name; /* of the cluster */
    const char *set;  /* of the StatefulSet, and of the service that names its pods */
    char label[96];   /* of the pods, as a map of YAML */
    uint32_t first;   /* the lowest id of a node */
    uint32_t count;
};

/* Fills first and count. False: the ids have gaps, or there is no node. */
static bool count_nodes(const struct raft_spec *spec, struct names *names)
{
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        const struct raft_spec_node *node = &spec->nodes[i];
        if (node->member == RAFT_SPEC_GONE) {
            continue;
        }

        if (names->count == 0) {
            names->first = node->id;
        }
        if (node->id != names->first + names->count) {
            return false;
        }

        names->count++;
    }
    return names->count > 0;
}

/* Whether Kubernetes accepts the name: a label of RFC 1123. */
static bool is_label(const char *name)
{
    size_t bytes = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-");
    return bytes >= 1 && bytes <= 63 && name[bytes] == 0 && name[0] != '-' &&
           name[bytes - 1] != '-';
}

/* Names the StatefulSet so that the host name SET-99.SET.NAMESPACE.svc.DOMAIN. has at most 63
 * bytes. A shortened name ends in a hash, which keeps clusters with a common prefix apart. */
static void name_stateful_set(struct export_plan *plan, size_t domain_bytes)
{
    enum { HOST_MAX = 63, HASH_BYTES = 5 };
    const char *name = plan->spec.name;
    size_t rest = strlen("-99...svc..") + strlen(plan->space) + domain_bytes;
    int room = (HOST_MAX - (int)rest) / 2; /* SET occurs twice */

    snprintf(plan->set, sizeof plan->set, "%s", name);
    if ((int)strlen(name) > room && room > HASH_BYTES) {
        unsigned hash = raft_hash_bytes(RAFT_HASH_SEED, name, strlen(name)) & 0xffff;
        snprintf(plan->set, sizeof plan->set, "%.*s-%04x", room - HASH_BYTES, name, hash);
    }
}

/* Sets the namespace (plan->space), and the texts before and after a node's id in its host name. */
static void choose_names(struct export_plan *plan)
{
    const char *domain = options_text(&plan->call->options, "domain", "cluster.local");
    plan->space = options_text(&plan->call->options, "namespace", "default");
    if (!is_label(plan->space)) {
        fatal(plan->call, EXIT_USAGE,
              "--namespace: Kubernetes does not accept \"%s\": use a-z, 0-9 and -", plan->space);
    }

    if (!raft_endpoint_is_name(domain)) {
        fatal(plan->call, EXIT_USAGE,
              "--domain: invalid DNS domain \"%s\": expected a name such as cluster.local", domain);
    }

    size_t bytes = strlen(domain) - (domain[strlen(domain) - 1] == '.'); /* without a final dot */
    name_stateful_set(plan, bytes);
    snprintf(plan->before, sizeof plan->before, "%s-", plan->set);
    snprintf(plan->after, sizeof plan->after, ".%s.%s.svc.%.*s.", plan->set, plan->space,
             (int)bytes, domain);
}

/* Checks that Kubernetes can run the cluster, and gives each node its address. */
static void place(struct export_plan *plan)
{
    struct names names = {.count = 0};
    const char *name = plan->spec.name;
    if (!is_label(name) || strchr("0123456789", name[0]) != nullptr) {
        fatal(plan->call, EXIT_USAGE,
              "%s: Kubernetes does not accept the name %s: use a-z, 0-9 and -, and begin "
              "with a letter",
              plan->source, name);
    }

    if (!count_nodes(&plan->spec, &names)) {
        fatal(plan->call, EXIT_USAGE,
              "%s: the node ids have a gap, but Kubernetes numbers its pods consecutively; use "
              "consecutive ids, or export for compose",
              plan->source);
    }

    choose_names(plan);
    export_place_in_containers(plan);
}

static void write_services(FILE *file, const struct names *names, const char *protocol)
{
    fprintf(file,
            "apiVersion: v1\n"
            "kind: Service # the names of the nodes, such as %s-%u.%s\n"
            "metadata: {name: \"%s\"}\n"
            "spec:\n"
            "  clusterIP: None\n"
            "  publishNotReadyAddresses: true\n"
            "  selector: %s\n"
            "  ports:\n"
            "    - {name: raft, port: %d, protocol: %s}\n"
            "    - {name: http, port: %d}\n"
            "---\n"
            "apiVersion: v1\n"
            "kind: Service # for clients: a node that is ready\n"
            "metadata: {name: \"%s-http\"}\n"
            "spec:\n"
            "  selector: %s\n"
            "  ports: [{name: http, port: %d}]\n"
            "---\n"
            "apiVersion: policy/v1\n"
            "kind: PodDisruptionBudget\n"
            "metadata: {name: \"%s\"}\n"
            "spec:\n"
            "  maxUnavailable: 1\n"
            "  selector: {matchLabels: %s}\n"
            "---\n",
            names->set, names->first, names->set, names->set, names->label, EXPORT_PORT, protocol,
            EXPORT_HTTP_PORT, names->name, names->label, EXPORT_HTTP_PORT, names->name,
            names->label);
}

static void write_stateful_set(FILE *file, const struct names *names)
{
    fprintf(file,
            "apiVersion: apps/v1\n"
            "kind: StatefulSet\n"
            "metadata: {name: \"%s\"}\n"
            "spec:\n"
            "  serviceName: \"%s\"\n"
            "  replicas: %u\n"
            "  ordinals: {start: %u}\n"
            "  podManagementPolicy: Parallel\n"
            "  updateStrategy: {type: OnDelete} # by ./update\n"
            "  selector: {matchLabels: %s}\n"
            "  volumeClaimTemplates:\n"
            "    - metadata: {name: data}\n"
            "      spec:\n"
            "        accessModes: [ReadWriteOnce]\n"
            "        resources: {requests: {storage: 1Gi}}\n"
            "  template:\n"
            "    metadata: {labels: %s}\n",
            names->set, names->set, names->count, names->first, names->label, names->label);
}

static void write_pod(FILE *file, const struct names *names)
{
    fprintf(
        file,
        "    spec:\n"
        "      automountServiceAccountToken: false\n"
        "      securityContext:\n"
        "        runAsNonRoot: true\n"
        "        runAsUser: %d\n"
        "        runAsGroup: %d\n"
        "        fsGroup: %d\n"
        "        fsGroupChangePolicy: OnRootMismatch\n"
        "        seccompProfile: {type: RuntimeDefault}\n"
        "      topologySpreadConstraints: # another machine for each node, if there are enough\n"
        "        - maxSkew: 1\n"
        "          topologyKey: kubernetes.io/hostname\n"
        "          whenUnsatisfiable: ScheduleAnyway\n"
        "          labelSelector: {matchLabels: %s}\n"
        "      volumes:\n"
        "        - name: config\n"
        "          secret: {secretName: \"%s\", defaultMode: %d} # 0440\n"
        "        - name: scratch\n"
        "          emptyDir: {}\n",
        USER, USER, USER, names->label, names->name, 0440);
}

static void write_container(FILE *file, const struct export_plan *plan, const char *protocol)
{
    fprintf(file,
            "      containers:\n"
            "        - name: raftnode\n"
            "          image: \"%s\"\n"
            "          env:\n"
            "            - name: NODE # the number at the end of the pod's name\n"
            "              valueFrom:\n"
            "                fieldRef: {fieldPath: \"metadata.labels['apps.kubernetes.io/"
            "pod-index']\"}\n"
            "            - name: TMPDIR # scratch space for raftnode --backup -\n"
            "              value: " EXPORT_SCRATCH "\n"
            "          command: [sh, -c, exec ",
            plan->image);
    export_write_start(plan, file, "$NODE");

    fprintf(file, "]\n"
                  "          readinessProbe:\n"
                  "            periodSeconds: 5\n"
                  "            timeoutSeconds: 5\n"
                  "            exec:\n"
                  "              command: [sh, -c, exec ");
    export_write_status(plan, file, "$NODE");

    fprintf(file,
            "]\n"
            "          ports:\n"
            "            - {name: raft, containerPort: %d, protocol: %s}\n"
            "            - {name: http, containerPort: %d}\n"
            "          resources: {requests: {cpu: 100m, memory: 256Mi}}\n"
            "          securityContext:\n"
            "            allowPrivilegeEscalation: false\n"
            "            readOnlyRootFilesystem: true\n"
            "            capabilities: {drop: [ALL]}\n"
            "          volumeMounts:\n"
            "            - {name: config, mountPath: " EXPORT_CONFIG "}\n"
            "            - {name: data, mountPath: " EXPORT_DATA "}\n"
            "            - {name: scratch, mountPath: " EXPORT_SCRATCH "}\n",
            EXPORT_PORT, protocol, EXPORT_HTTP_PORT);
}

static void write_nodes(const struct export_plan *plan, const struct names *names)
{
    const char *protocol = plan->spec.transport == RAFT_TRANSPORT_TCP ? "TCP" : "UDP";
    FILE *file = export_create(plan, "nodes.yaml");
    write_services(file, names, protocol);
    write_stateful_set(file, names);
    write_pod(file, names);
    write_container(file, plan, protocol);
    export_finish(plan, file, "nodes.yaml");
}

static void write_kustomization(const struct export_plan *plan)
{
    FILE *file = export_create(plan, "kustomization.yaml");
    fprintf(file,
            "# The nodes of the Raft cluster %s: kubectl apply -k .\n"
            "# After a change of these files: kubectl apply -k . && ./update\n"
            "apiVersion: kustomize.config.k8s.io/v1beta1\n"
            "kind: Kustomization\n"
            "namespace: \"%s\" # is part of the nodes' names: export again for another one\n"
            "resources: [nodes.yaml]\n"
            "secretGenerator:\n"
            "  - {name: \"%s\", files: [cluster.json, key]}\n"
            "generatorOptions: {disableNameSuffixHash: true}\n",
            plan->spec.name, plan->space, plan->spec.name);
    export_finish(plan, file, "kustomization.yaml");
}

/* A restarted pod gets a new address. Two nodes that know only each other's former address cannot
 * go on without the leader. So restart() waits until the running nodes resolve the new one. */
static void write_update(const struct export_plan *plan)
{
    char kubectl[80];
    char list[256];
    char run[256];
    char restart[1536];
    const struct export_engine engine = {.list = list, .run = run, .restart = restart};
    const char *name = plan->spec.name;

    snprintf(kubectl, sizeof kubectl, "kubectl -n %s", plan->space);
    snprintf(list, sizeof list, "%s get pods -l raft-cluster=%s -o name | sed 's/.*-//'", kubectl,
             name);
    snprintf(run, sizeof run, "%s exec \"%s-$1\" --", kubectl, plan->set);

    snprintf(restart, sizeof restart,
             "restart() {\n"
             "  %s delete pod \"%s-$1\"\n"
             "  for id in $nodes; do\n"
             "    until [ -z \"$(role \"$id\")\" ] || finds \"$id\" \"$1\"; do sleep 1; done\n"
             "  done\n"
             "}\n"
             "\n"
             "# Whether node $1 gets the new address of node $2. Name servers may keep the former "
             "one for a while.\n"
             "finds() {\n"
             "  address=$(%s get pod \"%s-$2\" -o 'jsonpath={.status.podIP}')\n"
             "  %s getent ahosts \"%s$2%s\" | grep -q \"^$address \"\n"
             "} 2>/dev/null\n",
             kubectl, plan->set, kubectl, plan->set, run, plan->before, plan->after);

    export_write_update_script(plan, &engine);
}

static void write_files(const struct export_plan *plan)
{
    struct names names = {.name = plan->spec.name, .set = plan->set};
    (void)count_nodes(&plan->spec, &names); /* place() has checked them. */
    snprintf(names.label, sizeof names.label, "{raft-cluster: \"%s\"}", names.name);

    write_nodes(plan, &names);
    write_kustomization(plan);
    write_update(plan);
}

const struct export_format export_kubernetes = {
    .name = "kubernetes",
    .files = "kustomization.yaml, nodes.yaml and the script update",
    .place = place,
    .write = write_files};
