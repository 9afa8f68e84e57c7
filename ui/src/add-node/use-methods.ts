import { useMay, useMayWithAuthority } from "../context.ts";

type Method = "SD card" | "One-line install" | "Already installed" | "Over SSH" | "By address";

/** The ways in which the user may add a node, easiest first. */
export function useMethods(): readonly Method[] {
  const mayRegister = useMay()("create", "nodes");
  const mayWithAuthority = useMayWithAuthority();
  const methods: Method[] = [];
  if (mayWithAuthority("create", "join-tokens")) methods.push("SD card", "One-line install");
  if (mayWithAuthority("approve", "pending-nodes")) methods.push("Already installed");
  if (mayRegister) methods.push("Over SSH", "By address");
  return methods;
}
