// A pod's token names its function in the audience, so deployments need no service accounts of their own. Such a token is
// useless at the Kubernetes API.
import { parseJson } from "@pi-controller/schema";

const PREFIX = "pi-controller-calls/";

/** The function that a pod runs. */
export interface PodIdentity {
  readonly deployment: string;
  readonly functionKey: string;
}

export function audienceOf({ deployment, functionKey }: PodIdentity): string {
  return `${PREFIX}${deployment}/${functionKey}`;
}

export function identityIn(audience: string): PodIdentity {
  const [deployment = "", ...key] = audience.slice(PREFIX.length).split("/");
  return { deployment, functionKey: key.join("/") };
}

/** Reads the audience without verifying the token. @returns undefined for any token but a pod's */
export function audienceOfPodToken(token: string): string | undefined {
  const payload = token.split(".")[1];
  if (payload === undefined) return undefined;
  const claims = parseJson(Buffer.from(payload, "base64url").toString()) as
    | { readonly aud?: unknown }
    | undefined;
  const [audience]: unknown[] = [claims?.aud].flat();
  return typeof audience === "string" && audience.startsWith(PREFIX) ? audience : undefined;
}
