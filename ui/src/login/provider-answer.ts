import type { ErrorCode } from "@pi-controller/schema";

/** Messages for the error codes that a failed OpenID login puts in the URL's fragment. */
const texts: Partial<Record<ErrorCode, string>> = {
  UNAVAILABLE: "This node cannot reach the provider. Log in with your password, or try again later.",
  DEADLINE_EXCEEDED: "The provider did not respond in time. Log in with your password, or try again later.",
  FAILED_PRECONDITION: "The login took too long, or was started in another browser. Try again.",
  PERMISSION_DENIED:
    "Your account at the provider is not linked to a user of this mesh, or that user has no role. Ask an admin.",
  UNAUTHENTICATED: "The provider’s response could not be verified. Try again.",
  RESOURCE_EXHAUSTED: "Too many attempts. Wait a few minutes, then try again.",
  UNIMPLEMENTED: "This node no longer has a login provider.",
};

/** The error code in a fragment such as `#oidc-error=UNAVAILABLE`, or null. */
export function providerErrorOfFragment(fragment: string): string | null {
  return /^#oidc-error=([A-Z_]{1,40})$/.exec(fragment)?.[1] ?? null;
}

export function providerErrorText(code: string): string {
  const known = Object.hasOwn(texts, code) ? texts[code as ErrorCode] : undefined;
  return known ?? "Logging in through the provider failed. Try again, or log in with your password.";
}

/** Whether a path stays on this origin. `//host` and `/\host` do not. */
export function isOwnPath(path: string): boolean {
  return /^\/(?![/\\])/.test(path);
}
