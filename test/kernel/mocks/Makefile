# Built into the kernel, as drivers/mocks.
obj-y += pwm-mock.o spi-loopback.o i2c-mock.o sensor-mock.o expander-mock.o
