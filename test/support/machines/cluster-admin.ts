import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { CLIENT_VARIABLES, kubernetesPath } from "../kubernetes-tools.ts";
import type { Host } from "../namespaces.ts";
import type { Cleanup } from "../peer-process.ts";

/** Kubernetes' own tools, in the hands of a cluster's admin. Each returns its trimmed output, or throws with its error output. */
export interface ClusterAdmin {
  readonly kubectl: (...args: readonly string[]) => Promise<string>;
  /** Runs `kubectl get`, and parses the result. */
  readonly get: <T>(...args: readonly string[]) => Promise<T>;
  /** Runs `kubectl apply` on YAML text or on objects. */
  readonly apply: (manifests: string | readonly object[], ...args: readonly string[]) => Promise<string>;
  /** Waits until an object, such as `pod/blink`, exists and is ready. */
  readonly becomesReady: (...what: readonly string[]) => Promise<void>;
  /**
   * Runs a script that may use kubectl and helm, and stops at its first failing command.
   *
   * @param files texts to put into its working directory, by file name. All scripts share that directory
   */
  readonly shell: (script: string, files?: Readonly<Record<string, string>>) => Promise<string>;
}

/**
 * @param laptop where on the cluster's network the tools run
 * @param kubeconfig the text of an admin's kubeconfig
 */
export function clusterAdmin(cleanup: Cleanup, laptop: Host, kubeconfig: string): ClusterAdmin {
  const home = cleanup.temporaryDirectory();
  const env = { ...CLIENT_VARIABLES, PATH: kubernetesPath, HOME: home, KUBECONFIG: join(home, "kubeconfig") };
  writeFileSync(env.KUBECONFIG, kubeconfig, { mode: 0o600 });

  const run = async (command: readonly string[], input = ""): Promise<string> => {
    const [program = "", ...args] = [...laptop.wrapper, ...command];
    const running = promisify(execFile)(program, args, { env, cwd: home, maxBuffer: Infinity });
    // A program that fails early does not read its input; its exit code tells why.
    running.child.stdin?.on("error", () => {}).end(input);
    return (await running).stdout.trim();
  };

  return {
    kubectl: (...args) => run(["kubectl", ...args]),
    get: async <T>(...args: readonly string[]) =>
      JSON.parse(await run(["kubectl", "get", "--output=json", ...args])) as T,
    apply(manifests, ...args) {
      const text =
        typeof manifests === "string"
          ? manifests
          : JSON.stringify({ apiVersion: "v1", kind: "List", items: manifests });
      return run(["kubectl", "apply", "--filename=-", ...args], text);
    },
    async becomesReady(...what) {
      for (const condition of ["create", "condition=Ready"]) {
        await run(["kubectl", "wait", `--for=${condition}`, "--timeout=3m", ...what]);
      }
    },
    shell(script, files = {}) {
      for (const [name, text] of Object.entries(files)) writeFileSync(join(home, name), text);
      return run(["bash", "-e", "-o", "pipefail", "-c", script]);
    },
  };
}
