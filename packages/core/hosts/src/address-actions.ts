import { shareAddress, sharesAddress } from "./actions/shared-address.ts";
import { defineRootActions, type RootClient, rootAction, unprivilegedAction } from "./root-action.ts";
import { sharedAddressSchema } from "./shared-address-types.ts";

export const addressActions = defineRootActions({
  /** Whether this machine takes part in a shared address. */
  sharesAddress: unprivilegedAction(sharesAddress),
  /**
   * Makes this machine take part in a shared address, now and after every boot; null ends that.
   *
   * @throws MeshError FAILED_PRECONDITION without keepalived
   */
  shareAddress: rootAction({
    effect: "write",
    input: sharedAddressSchema.nullable(),
    inputName: "shared address",
    run: shareAddress,
  }),
});

export type AddressClient = RootClient<typeof addressActions>;
