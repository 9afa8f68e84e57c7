module pi-controller/stock-client

go 1.27
