// SPDX-License-Identifier: GPL-2.0
/*
 * I2C bus 6 with I/O expanders on it, for the kernel's real drivers. The bus appears when a test writes to the file "start"
 * in /sys/kernel/debug/expander-mock. Each chip has a file there, named after its address, with a struct chip.
 *
 * Sources: the data sheets of Microchip (DS20001952, with IOCON.BANK = 0) and NXP.
 */
#include <linux/debugfs.h>
#include <linux/delay.h>
#include <linux/i2c.h>
#include <linux/init.h>
#include <linux/platform_device.h>

enum { IODIR = 0x00, GPPU = 0x06, GPIO = 0x09, OLAT = 0x0a, REGISTERS };

static struct chip {
	/* Written by tests. */
	u8 is_unplugged;
	u8 delay_10ms;
	u16 pulled_low, pulled_high;
	/* Written by both: every pin that was ever driven low or high. */
	u16 was_low, was_high;
	/* A PCF has only the latch. */
	u16 registers[REGISTERS];
	u8 position;
} chips[5];

static const struct model {
	u8 address, ports;
	bool is_mcp;
} models[] = { { 0x20, 2, true }, { 0x21, 1, true }, { 0x22, 1, false }, { 0x38, 1, false }, { 0x23, 2, false } };

static u16 levels(const struct model *model, const struct chip *chip)
{
	u16 inputs = chip->registers[IODIR], latch = chip->registers[OLAT];

	if (!model->is_mcp)
		return latch & ~chip->pulled_low;
	return (latch & ~inputs) | (inputs & (chip->pulled_high | chip->registers[GPPU]) & ~chip->pulled_low);
}

static void transfer_byte(const struct model *model, struct chip *chip, u8 *byte, bool is_read)
{
	int index = model->is_mcp ? chip->position / model->ports % REGISTERS : GPIO;
	int shift = 8 * (chip->position++ % model->ports);
	u16 *target = &chip->registers[index == GPIO ? OLAT : index];
	u16 outputs;

	if (is_read) {
		*byte = (index == GPIO ? levels(model, chip) : *target) >> shift;
		return;
	}
	*target = (*target & ~(0xff << shift)) | *byte << shift;
	outputs = model->is_mcp ? ~chip->registers[IODIR] : ~chip->registers[OLAT];
	chip->was_low |= outputs & ~chip->registers[OLAT];
	chip->was_high |= outputs & chip->registers[OLAT];
}

static int mock_transfer(struct i2c_adapter *adapter, struct i2c_msg *messages, int count)
{
	struct i2c_msg *message;
	int i, at;

	for (message = messages; message < messages + count; message++) {
		bool is_read = message->flags & I2C_M_RD;

		for (i = 0; i < ARRAY_SIZE(models) && models[i].address != message->addr; i++)
			;
		if (i == ARRAY_SIZE(models) || chips[i].is_unplugged)
			return -ENXIO;
		if (chips[i].delay_10ms)
			msleep(10 * chips[i].delay_10ms);
		if (!models[i].is_mcp)
			chips[i].position = 0;
		for (at = 0; at < message->len; at++) {
			if (models[i].is_mcp && !is_read && at == 0)
				chips[i].position = message->buf[0];
			else
				transfer_byte(&models[i], &chips[i], &message->buf[at], is_read);
		}
	}
	return count;
}

static u32 mock_functionality(struct i2c_adapter *adapter)
{
	return I2C_FUNC_I2C | I2C_FUNC_SMBUS_EMUL;
}

static const struct i2c_algorithm mock_algorithm = {
	.master_xfer = mock_transfer,
	.functionality = mock_functionality,
};

static struct i2c_adapter mock_adapter = { .name = "expander-mock", .algo = &mock_algorithm, .nr = 6 };

static int start(void *data, u64 value)
{
	struct platform_device *device = platform_device_register_simple("expander-mock", PLATFORM_DEVID_NONE, NULL, 0);

	if (IS_ERR(device))
		return PTR_ERR(device);
	mock_adapter.dev.parent = &device->dev;
	return i2c_add_numbered_adapter(&mock_adapter);
}
DEFINE_DEBUGFS_ATTRIBUTE(start_operations, NULL, start, "%llu\n");

static int __init expander_mock_init(void)
{
	static struct debugfs_blob_wrapper blobs[ARRAY_SIZE(models)];
	struct dentry *directory = debugfs_create_dir("expander-mock", NULL);
	char name[4];
	int i;

	for (i = 0; i < ARRAY_SIZE(models); i++) {
		blobs[i] = (struct debugfs_blob_wrapper){ &chips[i], sizeof(chips[i]) };
		snprintf(name, sizeof(name), "%02x", models[i].address);
		debugfs_create_blob(name, 0600, directory, &blobs[i]);
	}
	debugfs_create_file_unsafe("start", 0200, directory, NULL, &start_operations);
	return 0;
}
late_initcall(expander_mock_init);
