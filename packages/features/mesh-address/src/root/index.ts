import { defineRootActions, type RootClient, rootAction, unprivilegedAction } from "@pi-controller/hosts";
import { installKeepalived } from "./install-keepalived.ts";
import { sharedAddressSchema } from "./schemas.ts";
import { shareAddress, sharesAddress } from "./shared-address.ts";
import { simulation } from "./simulation.ts";

export const addressActions = defineRootActions(
  {
    /** Whether this machine takes part in a shared address. */
    sharesAddress: unprivilegedAction(sharesAddress),
    /** Installs Debian's keepalived, unless it is there. apt has its own lock, and can take minutes. */
    installKeepalived: rootAction({ effect: "write", concurrent: true, run: installKeepalived }),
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
  },
  {
    simulation,
    async cleanUp(root) {
      if (await root.sharesAddress()) await root.shareAddress(null);
    },
  },
);

export type AddressClient = RootClient<typeof addressActions>;
export type { SharedAddress } from "./schemas.ts";
