import type { Child } from "../runtime/children.ts";
import type { FunctionWorkload } from "./function-workload.ts";

/** Routes a function's host to its Service. It names no class, so the cluster's default controller serves it. */
export function ingress(
  { name, spec }: FunctionWorkload,
  labels: Readonly<Record<string, string>>,
): Child | undefined {
  const { host, port, tlsSecret } = spec;
  if (host === undefined) return undefined;
  const paths = [{ path: "/", pathType: "Prefix", backend: { service: { name, port: { number: port } } } }];
  const tls = tlsSecret !== undefined && { tls: [{ hosts: [host], secretName: tlsSecret }] };
  return { kind: "Ingress", name, labels, body: { spec: { rules: [{ host, http: { paths } }], ...tls } } };
}
