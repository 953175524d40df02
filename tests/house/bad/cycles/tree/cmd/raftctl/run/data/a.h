#include "status/table/b.h"
