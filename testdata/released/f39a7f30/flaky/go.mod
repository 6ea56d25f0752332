module example.com/receipts

go 1.26.0
