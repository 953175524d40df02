#include "data/a.h"
