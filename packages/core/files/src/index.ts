export { FileCopies, type FileCopiesComponents } from "./file-copies.ts";
export {
  type FileRoom,
  type FileStore,
  MAX_FILE_BYTES,
  type StoredFile,
  type TransferOptions,
  throwIfCancelled,
} from "./file-store.ts";
export { meshFileStore } from "./mesh-file-store.ts";
