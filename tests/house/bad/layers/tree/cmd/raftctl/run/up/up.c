#include "sim/sim.h"
#include "top/top.h"
