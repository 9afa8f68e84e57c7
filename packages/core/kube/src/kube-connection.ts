import { KubeClient, KubeError, type KubeEvent } from "./kube-client.ts";
import { parseKubeAccess } from "./kubeconfig.ts";

const UNAUTHORIZED = 401;

/**
 * The API of Kubernetes for as long as somebody needs it. Certificates are renewed and the server may become another one, so the
 * way is looked up anew after a failure.
 */
export class KubeConnection {
  readonly #kubeconfig: () => Promise<string>;
  #client: Promise<KubeClient> | undefined;
  #isClosed = false;

  /** @param kubeconfig as the ports of `Host` */
  constructor(kubeconfig: () => Promise<string>) {
    this.#kubeconfig = kubeconfig;
  }

  get<T>(path: string): Promise<T> {
    return this.#use((kube) => kube.get<T>(path));
  }

  create<T>(path: string, object: object): Promise<T> {
    return this.#use((kube) => kube.create<T>(path, object));
  }

  merge<T>(path: string, change: object): Promise<T> {
    return this.#use((kube) => kube.merge<T>(path, change));
  }

  replace<T>(path: string, object: object): Promise<T> {
    return this.#use((kube) => kube.replace<T>(path, object));
  }

  watch<T>(path: string, onEvent: (event: KubeEvent<T>) => void, signal: AbortSignal): Promise<void> {
    return this.#use((kube) => kube.watch<T>(path, onEvent, signal));
  }

  /** Ends what is being asked, and refuses what comes later. */
  close(): void {
    this.#isClosed = true;
    this.interrupt();
  }

  /** Ends what is being asked; the next request begins anew. */
  interrupt(): void {
    this.#client?.then(
      (kube) => kube.close(),
      () => undefined,
    );
    this.#client = undefined;
  }

  async #use<T>(work: (kube: KubeClient) => Promise<T>): Promise<T> {
    if (this.#isClosed) throw new KubeError(0, "The connection to the Kubernetes API is closed");
    const client = (this.#client ??= this.#open());
    try {
      return await work(await client);
    } catch (error) {
      const isAnswer = error instanceof KubeError && error.status !== 0 && error.status !== UNAUTHORIZED;
      if (!isAnswer && this.#client === client) this.interrupt();
      throw error;
    }
  }

  async #open(): Promise<KubeClient> {
    return new KubeClient(parseKubeAccess(await this.#kubeconfig()));
  }
}
