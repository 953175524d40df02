#include "up/up.h"
