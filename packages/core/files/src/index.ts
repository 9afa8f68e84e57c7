export {
  type FileRoom,
  type FileStore,
  MAX_FILE_BYTES,
  type StoredFile,
  type TransferOptions,
  throwIfCancelled,
} from "./file-store.ts";
export { MeshFileStore, type MeshFileStoreComponents, type MeshFileStoreOptions } from "./mesh-file-store.ts";
