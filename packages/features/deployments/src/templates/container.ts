import type { EnvVar, PodAdditions } from "../runtime/extension.ts";
import type { FunctionSpec } from "../runtime/spec.ts";
import { containerSecurity } from "./pod.ts";

/** The fields of a function's container that are the same in every template. */
export function functionContainer(spec: FunctionSpec, { volumes = [] }: PodAdditions): object {
  const mounts = volumes.map(({ isWritable, mountPath, name }) => ({
    name,
    mountPath,
    ...(!isWritable && { readOnly: true }),
  }));
  return {
    name: "function",
    image: spec.image,
    // Kubernetes would always pull the tag `latest`, even if it was uploaded and no registry has it.
    imagePullPolicy: spec.imagePullPolicy ?? "IfNotPresent",
    command: spec.command,
    args: spec.args,
    securityContext: containerSecurity,
    ...(mounts.length > 0 && { volumeMounts: mounts }),
  };
}

export function podVolumes({ volumes = [] }: PodAdditions): object {
  return volumes.length === 0 ? {} : { volumes: volumes.map(({ name, source }) => ({ name, ...source })) };
}

/** The additions come first and keep their order, because one may refer to an earlier one. */
export function functionEnv(spec: FunctionSpec, additions: PodAdditions): readonly EnvVar[] {
  const { env = {}, port, secretEnv = {} } = spec;
  const own = [
    // Kubernetes expands `$(NAME)`, and reads `$$` as `$`.
    ...Object.entries(env).map(([name, value]) => ({ name, value: value.replaceAll("$", () => "$$") })),
    ...Object.entries(secretEnv).map(([name, { key, secret }]) => ({
      name,
      valueFrom: { secretKeyRef: { name: secret, key } },
    })),
  ].toSorted((one, other) => (one.name < other.name ? -1 : 1));
  const all = [{ name: "PORT", value: String(port) }, ...(additions.env ?? []), ...own];
  return [...new Map(all.map((variable) => [variable.name, variable])).values()];
}
