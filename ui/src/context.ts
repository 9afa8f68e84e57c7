import type { Client } from "@pi-controller/client";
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

/** What a provider around the component has given. @throws MeshError INTERNAL where there is none */
export function useProvided<Value>(context: Context<Value | null>, what: string): Value {
  const value = useContext(context);
  if (value === null) throw new MeshError("INTERNAL", `A component is rendered outside ${what}`);
  return value;
}

export const ClientContext = createContext<Client | null>(null);

/** The client of the peer that served this page. */
export function useClient(): Client {
  return useProvided(ClientContext, "the client's context");
}

export const IdentityContext = createContext<Identity | null>(null);

export function useIdentity(): Identity {
  return useProvided(IdentityContext, "the identity's context");
}

/** Checks whether the user has a permission. */
export type May = (verb: Access["verb"], resource: Access["resource"], name?: string) => boolean;

export function useMay(): May {
  const principal = useIdentity().principal.value;
  return (verb, resource, name) =>
    principal !== null && rulesAllow(principal.rules, accessOf(verb, resource, name));
}

/** The same, for what also takes the authority of the mesh, which the user's password unseals. */
export function useMayWithAuthority(): May {
  const principal = useIdentity().principal.value;
  return (verb, resource, name) =>
    principal !== null && canWithAuthority(principal, accessOf(verb, resource, name));
}

/** The user. For pages that only somebody who is logged in sees. */
export function usePrincipal(): PrincipalView {
  const principal = useIdentity().principal.value;
  if (principal === null) throw new MeshError("INTERNAL", "This page requires a logged-in user");
  return principal;
}

/** The wall clock by which the peer judges expiry, in ms, to the second; null before its first answer. */
export function usePeerNow(): number | null {
  useSecond();
  return useIdentity().peerNow();
}

function accessOf(verb: Access["verb"], resource: Access["resource"], name: string | undefined): Access {
  return { verb, resource, ...(name === undefined ? {} : { name }) };
}

/**
 * May the principal do something that also takes the authority of the mesh, which their password unseals? An admin
 * who is known only to an OpenID provider has the right, but no such password.
 */
export function canWithAuthority(principal: PrincipalView, access: Access): boolean {
  return principal.canUnseal && rulesAllow(principal.rules, access);
}

/**
 * Whether rules allow something with pins of a namespace; without one, in any namespace at all: the owner of the pin
 * asks again when it knows which.
 */
export function mayWithPins(rules: readonly Rule[], verb: Verb, namespace?: string): boolean {
  return rulesAllow(rules, { verb, resource: "gpio", namespace: namespace ?? { any: true } });
}

/** What the user may do with pins, by the rules that the peer told. */
export function usePinRights(): (verb: Verb, namespace?: string) => boolean {
  const principal = useIdentity().principal.value;
  return (verb, namespace) => principal !== null && mayWithPins(principal.rules, verb, namespace);
}
