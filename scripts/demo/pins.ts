/** The first node's inputs, which are driven through its file `simulated-pins`. */
export const DEMO_PINS = { door: 27, motion: 5, meter: 6 } as const;
