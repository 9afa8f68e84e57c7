/** The properties of each way to add a node. */
export interface MethodProperties {
  /** Closes the dialog. */
  readonly onClose: () => void;
}
