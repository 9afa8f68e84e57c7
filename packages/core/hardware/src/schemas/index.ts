// `@pi-controller/hardware/schemas`: the pin vocabulary that drivers and several features share. Browser-safe.
export * from "./bus.ts";
export * from "./expander.ts";
export * from "./header.ts";
export * from "./holder.ts";
export * from "./off.ts";
export * from "./overlay.ts";
export * from "./pin.ts";
export * from "./reservation.ts";
export * from "./safety.ts";
export * from "./token.ts";
