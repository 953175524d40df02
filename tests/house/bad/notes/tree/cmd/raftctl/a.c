char text[RAFT_SHM_NOTE_BYTES];
size_t bytes = raft_shm_note_read(shm, kind, 0, text);
int kind = RAFT_SHM_NOTE_FOUND;
