name: Bug report
description: Something does not work as the manual says.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: >
        This report is public. Leave out passwords, tokens, set-up codes and your emergency kit.
        Report a vulnerability privately, on this repository's **Security** tab.
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
      description: Quote any error message in full.
    validations:
      required: true
  - type: textarea
    id: steps
    attributes:
      label: Steps to reproduce it
      description: For a device, name the part and its pins.
    validations:
      required: true
  - type: textarea
    id: doctor
    attributes:
      label: The doctor's report
      description: >
        Run `pi-controller doctor --report` on the Pi, or `pictl doctor NODE --report` anywhere, and paste `pi-controller-report.txt`.
        It has the versions, the model and the results of the checks, and no secrets, host names or addresses.
        If you cannot run it, give the version, the Pi's model and its operating system.
      render: text
    validations:
      required: true
  - type: input
    id: mesh
    attributes:
      label: How many nodes does the mesh have, and do they all run the same version?
  - type: dropdown
    id: installation
    attributes:
      label: How did you install it?
      options: [Card image, Debian package or install script, Container, From source]
  - type: textarea
    id: log
    attributes:
      label: Log
      description: >
        The lines around the problem, from `sudo journalctl --unit pi-controller`. They can contain names and addresses, so read them first.
      render: text
