declare const K3S_STAND_IN_VERSION: string | undefined;

/** The release of K3s that this stands in for, as `v1.37.2+k3s1`. Set when it is built. */
export const VERSION: string =
  typeof K3S_STAND_IN_VERSION === "string" ? K3S_STAND_IN_VERSION : "v0.0.0+source";
