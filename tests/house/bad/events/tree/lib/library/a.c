const char *grown = "it commits "
    "again, at last";
const char *reworded = "it does not lead";
