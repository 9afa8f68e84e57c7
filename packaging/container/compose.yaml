# Runs a node of Pi-Controller in a container: docker compose up --detach
services:
  pi-controller:
    image: pi-controller:latest
    restart: unless-stopped
    # Nodes find each other by multicast, which does not get through a bridge; the name is the machine's, too.
    network_mode: host
    volumes:
      - data:/var/lib/pi-controller
    # The pins of a Raspberry Pi, and its buses where they are turned on. What is named has to be there: on other machines,
    # take all of it out.
    devices:
      # Some kernels give the header's chip another number. Then set GPIO_CHIP: see "Container" in the manual.
      - /dev/${GPIO_CHIP:-gpiochip0}
      # - /dev/i2c-1
      # An I/O expander needs its bus, and the GPIO chip that its overlay in config.txt creates.
      # - /dev/gpiochip2
      # - /dev/spidev0.0
      # - /dev/spidev0.1
    read_only: true
    tmpfs:
      - /run/pi-controller
      - /tmp
    cap_drop: [ALL]
    # For `PI_CONTROLLER_PORT: 443`.
    cap_add: [NET_BIND_SERVICE]
    security_opt: ["no-new-privileges:true"]
    # Lets the output guard act on time on a busy machine. A rootless engine cannot grant these: take them out there.
    ulimits:
      memlock: 16777216
      rtprio: 2
    # Settings, see "All settings" in the manual.
    # environment:
    #   PI_CONTROLLER_NAME: pi-kitchen
volumes:
  data:
