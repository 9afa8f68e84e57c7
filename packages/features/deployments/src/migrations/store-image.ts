import { ENGINES, type StoreEngine } from "../store/engines.ts";

/** An engine's image in release 0.1.0. A mesh to which only that one was uploaded may have no internet, and keeps using it. */
export function formerImageOf(engine: StoreEngine): string {
  return engine === "etcd" ? "gcr.io/etcd-development/etcd:v3.5.21" : ENGINES[engine].image;
}
