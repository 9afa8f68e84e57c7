import type { CoreClient } from "@pi-controller/client/core";
import {
  type Access,
  MeshError,
  type PrincipalView,
  type Rule,
  rulesAllow,
  type Verb,
} from "@pi-controller/schema";
import { type Context, createContext } from "preact";
import { useContext } from "preact/hooks";
import type { Identity } from "./identity/identity.ts";
import { useSecond } from "./time/page-clock.ts";

/**
 * Reads a context.
 *
 * @throws MeshError INTERNAL if it has no provider
 */
export function useProvided<Value>(context: Context<Value | null>, what: string): Value {
  const value = useContext(context);
  if (value === null) throw new MeshError("INTERNAL", `A component is rendered outside ${what}`);
  return value;
}

export const ClientContext: Context<CoreClient | null> = createContext<CoreClient | null>(null);

/** The client of the peer that served this page. */
export function useClient(): CoreClient {
  return useProvided(ClientContext, "the client's context");
}

export const IdentityContext = createContext<Identity | null>(null);

export function useIdentity(): Identity {
  return useProvided(IdentityContext, "the identity's context");
}

/** Checks whether the user has a right. */
export type May = (verb: Access["verb"], resource: Access["resource"], name?: string) => boolean;

/** Overrides the login's rules where the page works through another node, and may have no login. */
export const RulesContext = createContext<readonly Rule[] | null>(null);

/** The user's rules; none without a login. */
export function useRules(): readonly Rule[] {
  const principal = useIdentity().principal.value;
  return useContext(RulesContext) ?? principal?.rules ?? [];
}

export function useMay(): May {
  const rules = useRules();
  return (verb, resource, name) => rulesAllow(rules, accessOf(verb, resource, name));
}

/** Like `useMay`, for actions that also need the mesh authority, which the user's password unseals. */
export function useMayWithAuthority(): May {
  const principal = useIdentity().principal.value;
  return (verb, resource, name) =>
    principal !== null && canWithAuthority(principal, accessOf(verb, resource, name));
}

/** The logged-in user. Only for pages that require a login. */
export function usePrincipal(): PrincipalView {
  const principal = useIdentity().principal.value;
  if (principal === null) throw new MeshError("INTERNAL", "This page requires a logged-in user");
  return principal;
}

/** The clock that the peer uses for expiry, in ms, updated every second. Null before its first response. */
export function usePeerNow(): number | null {
  useSecond();
  return useIdentity().peerNow();
}

function accessOf(verb: Access["verb"], resource: Access["resource"], name: string | undefined): Access {
  return { verb, resource, ...(name === undefined ? {} : { name }) };
}

/**
 * Whether the principal may perform an action that also needs the mesh authority. An admin who exists only at an OpenID
 * provider has the right, but no password to unseal the authority.
 */
export function canWithAuthority(principal: PrincipalView, access: Access): boolean {
  return principal.canUnseal && rulesAllow(principal.rules, access);
}

/**
 * Whether the rules allow an action on pins in a namespace, or in any namespace if none is given. The pin's owner
 * checks again with the actual namespace.
 */
export function mayWithPins(rules: readonly Rule[], verb: Verb, namespace?: string): boolean {
  return rulesAllow(rules, { verb, resource: "gpio", namespace: namespace ?? { any: true } });
}

/** Returns a function that checks the user's rights for pins. */
export function usePinRights(): (verb: Verb, namespace?: string) => boolean {
  const rules = useRules();
  return (verb, namespace) => mayWithPins(rules, verb, namespace);
}
