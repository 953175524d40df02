/* See node/node.h and lib/library/node, but not lib/node or node/gone.h. */
