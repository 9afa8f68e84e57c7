// These have no imports, so that the root helper can use them without loading the contract.

/** Limit on one job's input files, and separately on its output files. */
export const MAX_JOB_FILES = 16;
export const MAX_JOB_FILE_BYTES = 256 * 1024 ** 2;
/** For the input files of all schedules and services in one backup. */
export const MAX_SAVED_INPUT_BYTES = 2 * 1024 ** 2;
/** For one job's directory in a backup, after compression. It has to fit into an answer of the root helper. */
export const MAX_SAVED_DIRECTORY_BYTES = 1024 ** 2;
/** For the directories of all jobs and nodes together. */
export const MAX_SAVED_DIRECTORIES_BYTES = 4 * 1024 ** 2;
