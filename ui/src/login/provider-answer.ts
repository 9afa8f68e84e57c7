import type { ErrorCode } from "@pi-controller/schema";

/** What a login through an OpenID provider came back with, in words; the code is in the address's fragment. */
const texts: Partial<Record<ErrorCode, string>> = {
  UNAVAILABLE: "This node cannot reach the provider. Log in with your password, or try again later.",
  DEADLINE_EXCEEDED: "The provider did not answer in time. Log in with your password, or try again later.",
  FAILED_PRECONDITION: "The login took too long, or was started in another browser. Try again.",
  PERMISSION_DENIED:
    "Your account at the provider is not linked to a user of this mesh, or that user has no role. Ask an admin.",
  UNAUTHENTICATED: "The provider’s answer could not be verified. Try again.",
  RESOURCE_EXHAUSTED: "Too many attempts. Wait a few minutes, then try again.",
  UNIMPLEMENTED: "This node no longer has a login provider.",
};

/** The code of the error that a fragment carries, as `#oidc-error=UNAVAILABLE`; null when it carries none. */
export function providerErrorOfFragment(fragment: string): string | null {
  return /^#oidc-error=([A-Z_]{1,40})$/.exec(fragment)?.[1] ?? null;
}

/** What to say of an error by its code. */
export function providerErrorText(code: string): string {
  const known = Object.hasOwn(texts, code) ? texts[code as ErrorCode] : undefined;
  return known ?? "Logging in through the provider failed. Try again, or log in with your password.";
}

/** Is it a path of this page's own, and nothing that leads to another host? */
export function isOwnPath(path: string): boolean {
  return /^\/(?![/\\])/.test(path);
}
